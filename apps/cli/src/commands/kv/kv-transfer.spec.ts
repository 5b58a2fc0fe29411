import { ApiError } from '@coffer/api-client';
import type { ApiRequest, ApiResponse } from '@coffer/api-client';
import type { CommandContext } from '../../command.ts';
import { parseFlags } from '../../flags.ts';
import { kvTransferCommands, transferFlags, transferredIn } from './kv-transfer.ts';

const [copy] = kvTransferCommands;

/** Asks a server that has the target already. @returns exit code, or the text of the error, and what was asked */
async function run(...argv: readonly string[]): Promise<readonly [unknown, readonly unknown[]]> {
  const asked: unknown[] = [];
  const send = ({ body }: ApiRequest): Promise<ApiResponse> => {
    asked.push(body);
    if ((body as { overwrite?: boolean }).overwrite === false)
      return Promise.reject(
        new ApiError({ method: 'POST', url: '', status: 400 }, ['"b" is there already'], undefined),
      );
    return Promise.resolve({ data: { secrets: [{ from: 'a', to: 'b', versions: 1, replaces: 2 }] } });
  };
  const { flags } = parseFlags([...argv], transferFlags);
  const print = { value: () => false, line: () => undefined };
  const context = { args: ['a', 'b'], flags, client: { send }, print } as unknown as CommandContext;
  const code = await Promise.resolve(copy?.run(context)).catch((error: Error) => error.message);
  return [code, asked];
}

describe('kv copy', () => {
  const preview = { from: 'a', to: 'b', dry_run: true };

  it.each<[readonly string[], unknown, readonly unknown[]]>([
    [[], expect.stringContaining('Use -force to replace them'), [{ from: 'a', to: 'b', overwrite: false }, preview]],
    [['-force'], 0, [{ from: 'a', to: 'b', overwrite: true }]],
    [['-force', '-cas=abc'], 0, [{ from: 'a', to: 'b', overwrite: true, cas: 'abc' }]],
    [['-dry-run'], 0, [preview]],
    [['-force', '-dry-run'], 0, [preview]],
  ])('with %j asks for no preview that nobody looks at', async (argv, code, asked) => {
    expect(await run(...argv)).toEqual([code, asked]);
  });

  it('keeps the cas of a dry run in the list that it prints', () => {
    expect(transferredIn({ secrets: [{ to: 'b' }], cas: 'abc' })).toEqual([{ to: 'b', cas: 'abc' }]);
  });
});
