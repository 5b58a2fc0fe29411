/** Stands for what a pattern leaves open. No rule is likely to name it. */
const ANY = '~any~';
/** For a trailing `*`: so many segments that no rule with `+` takes its place. */
const ANY_BELOW = Array<string>(8).fill(ANY).join('/');

/** A path that a pattern matches, and no narrower rule. */
export const samplePath = (pattern: string): string =>
  pattern.replace(/(?<=^|\/)\+(?=\/|\*?$)/g, ANY).replace(/\*$/, ANY_BELOW);
