/** A curve by the name that SSH gives it (RFC 5656). */
export interface Curve {
  /** In JSON web keys. */
  readonly crv: string;
  readonly bits: number;
  /** Of a coordinate. */
  readonly bytes: number;
}

export const CURVES: ReadonlyMap<string, Curve> = new Map([
  ['nistp256', { crv: 'P-256', bits: 256, bytes: 32 }],
  ['nistp384', { crv: 'P-384', bits: 384, bytes: 48 }],
  ['nistp521', { crv: 'P-521', bits: 521, bytes: 66 }],
]);
