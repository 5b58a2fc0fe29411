import { goPattern } from '@coffer/go-template';

export { goPattern };

/** What a match becomes; called like the function that `String.replace` takes. */
export type Replacement = (...found: readonly unknown[]) => string;

/** Replaces all matches. Unlike in JavaScript, there is no empty one right behind another. */
export function replacedAll(pattern: string, text: string, by: Replacement): string {
  let end = -1;
  return text.replace(goPattern(pattern, 'g'), (match: string, ...more: readonly unknown[]) => {
    const at = more.find((one) => typeof one === 'number') ?? 0;
    if (match === '' && at === end) return '';
    end = at + match.length;
    return by(match, ...more);
  });
}

/** `$1`, `${1}` and `${name}` of Go, as JavaScript has them; `$1x` is the group of that name, which is none. */
export const replacement = (text: string): Replacement => {
  return (...found) => {
    const last = found.at(-1);
    const hasNames = typeof last === 'object' && last !== null;
    const groups = (hasNames ? last : {}) as Readonly<Record<string, string | undefined>>;
    const numbered = found.slice(0, hasNames ? -3 : -2) as readonly (string | undefined)[];
    return text.replace(/\$(?:\$|\{(\w+)\}|(\w+))/g, (sign, braced, plain) => {
      const name = (braced ?? plain) as string | undefined;
      if (name === undefined) return sign === '$$' ? '$' : sign;
      return (/^\d+$/.test(name) ? numbered[Number(name)] : groups[name]) ?? '';
    });
  };
};
