import type { ImportPart, ImportResult, ImportRunOptions, ImportVerification } from '@coffer/core-system';

/** Where an import is from, the first message to the process that works on it. */
export type ImportOrigin = {
  /** The socket at which this cluster's API answers the process. */
  readonly api: string;
} & (
  | {
      /** The archive comes by standard input. */
      readonly kind: 'snapshot';
      /** For its state. */
      readonly folder: string;
      readonly stateBytesMax: number;
    }
  | {
      /** `verify`: the server is compared, not imported. */
      readonly kind: 'server' | 'verify';
      readonly address: string;
      readonly token: string;
      /** PEM. */
      readonly caCert: string | undefined;
    }
  /** The log comes by standard input. */
  | { readonly kind: 'audit-log' }
);

/** What the server tells the process. */
export type ImportOrder =
  | ImportOrigin
  | { readonly kind: 'keys'; readonly keys: readonly Uint8Array[] }
  | ({ readonly kind: 'run' } & ImportRunOptions);

/** What the process tells the server. */
export type ImportNews =
  /** The whole snapshot is there. */
  | { readonly kind: 'locked'; readonly keysNeeded: number; readonly error?: string }
  | { readonly kind: 'surveying' }
  | { readonly kind: 'part'; readonly part: ImportPart }
  | { readonly kind: 'ready' }
  | { readonly kind: 'current'; readonly name: string; readonly count: number }
  | { readonly kind: 'result'; readonly result: ImportResult }
  | { readonly kind: 'done' }
  | { readonly kind: 'verified'; readonly verification: ImportVerification }
  /** `trace`: where it happened, of what nobody expects; without the message, which may have data in it. */
  | { readonly kind: 'failed'; readonly error: string; readonly trace?: string };
