import type { InputLoss } from '@coffer/kernel';

/** Finds the arguments that hold U+FFFD. Node puts that character in place of invalid UTF-8 before the CLI starts. */
export function argumentLosses(argv: readonly string[]): readonly InputLoss[] {
  return argv.flatMap((argument, index): InputLoss[] => {
    if (!argument.includes('\ufffd')) return [];
    const key = /^([^=\ufffd]+)=/.exec(argument)?.[1];
    return [{ kind: 'replacement', field: key ?? `argument ${String(index + 1)}` }];
  });
}
