/**
 * What kind of failure it is: `mistake`s are mended by who wrote the resource, `denied` by who gives rights;
 * `unavailable` may be better at the next attempt.
 */
export type AccessFailureKind = 'mistake' | 'denied' | 'missing' | 'unavailable';

/** Servers that others name write parts of it; Kubernetes and the log keep it. */
const MESSAGE_LENGTH_MAX = 4000;

/** Why somebody does not get a secret, in words for who looks at the events of Kubernetes. Holds no secret. */
export class AccessFailure extends Error {
  override readonly name = 'AccessFailure';
  readonly kind: AccessFailureKind;

  constructor(kind: AccessFailureKind, message: string) {
    super(message.length > MESSAGE_LENGTH_MAX ? `${message.slice(0, MESSAGE_LENGTH_MAX)}…` : message);
    this.kind = kind;
  }
}
