type Body = Readonly<Record<string, unknown>>;
type Data = Readonly<Record<string, unknown>>;

/** One request, which makes one thing here, whole or not at all. */
export interface Step {
  /**
   * What it makes, in the words of the report: `policies`. Those that follow each other under the same word are sent
   * beside each other.
   */
  readonly what: string;
  /** Below `/v1/`. As the body, it may be made when it is sent: what came before has ids by then (`Moved`). */
  readonly path: string | (() => string);
  readonly body: Body | (() => Body);
  /** A read does it. */
  readonly byReading?: true;
  /** It needs those before it under the same word: they are sent one after the other. */
  readonly inTurn?: true;
  /**
   * How to see that the thing is there; if left out, `path` can be read then. `twice`: the server sees it itself.
   * `never`: nothing shows it, so it is only made in a mount that is new, and refused in others.
   */
  readonly seen?: Sight | 'twice' | 'never';
  /** Why it must not be made, by what is there already. Asked when all those before it, under other words, are done. */
  readonly refusal?: () => string | undefined;
  /** Gets the answer to the request. */
  readonly ifMade?: (data: Data) => void;
}

export interface Sight {
  readonly path?: string | (() => string);
  /** Asked by a write, with this. */
  readonly body?: Body;
  /** Judges the answer of what always answers. */
  readonly isThere?: (data: Data) => boolean;
}

/** Settings count as there once one of them is not what it is at first: then they are newer than the source's. */
export const unlessSet: Pick<Sight, 'isThere'> = {
  isThere: (data) => Object.values(data).some((value) => !UNSET.includes(JSON.stringify(value))),
};
const UNSET: readonly (string | undefined)[] = ['0', 'false', '""', '"0s"', 'null', '[]', '{}'];

/** What cannot come along, or need not. */
export interface Left {
  /** In the words of the report: `leases`. */
  readonly left: string;
  readonly why: string;
  /** It has no use here. */
  readonly unneeded?: true;
}

export type Found = Step | Left;
