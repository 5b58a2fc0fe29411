import type { Pipeline, Rendered } from '@coffer/core-pipeline';

export type { Rendered };

/** What a `RequestHandler` asks: the pipeline, or something before it. */
export type Answerer = Pick<
  Pipeline,
  | 'handle'
  | 'auditRejected'
  | 'bodyForm'
  | 'wellKnown'
  | 'wantsClientCertificates'
  | 'sealed'
  | 'isKnown'
  | 'saltedIdAtOnce'
  | 'vouchFor'
>;
