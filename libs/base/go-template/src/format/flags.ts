import { runesOf } from '../bytes-text.ts';

/** What stands between `%` and the verb, as `%-8.3f` has it. */
export interface Flags {
  readonly sharp: boolean;
  readonly zero: boolean;
  readonly plus: boolean;
  readonly minus: boolean;
  readonly space: boolean;
  readonly width: number | undefined;
  readonly precision: number | undefined;
  /** `%+v`: fields of structures have their names. */
  readonly withNames?: boolean;
  /** `%#v`: values look as in a program. */
  readonly asSource?: boolean;
}

export const NO_FLAGS: Flags = {
  sharp: false,
  zero: false,
  plus: false,
  minus: false,
  space: false,
  width: undefined,
  precision: undefined,
};

/** Fills up to the width, in characters. */
export function padded(text: string, { width = 0, minus, zero }: Flags): string {
  const missing = width - runesOf(text).length;
  if (missing <= 0) return text;
  return minus ? text + ' '.repeat(missing) : (zero ? '0' : ' ').repeat(missing) + text;
}
