import { RequestError, definePath, field } from '@coffer/sdk';
import type { FieldValues, Fields, PathDeclaration, RequestContext, ResponseWith, WriteEffect } from '@coffer/sdk';
import type { Pki } from '../pki.ts';
import { directoryFor } from './directory.ts';
import type { Directory, Named } from './directory.ts';
import { answerOf, readExchange, usualHeaders } from './exchange.ts';
import type { AcmeAnswer, Exchange } from './exchange.ts';
import { AcmeProblem, malformed, problemAnswer } from './problem.ts';
import { protocolResponse } from './responses.ts';

const role = field.name('Name of the role.', { word: true });
const issuer_ref = field.name('Issuer ID, issuer name, or "default".');

/** Each directory has all of the paths. */
export const PLACES = [
  ['acme/', {}],
  ['roles/:role/acme/', { role }],
  ['issuer/:issuer_ref/acme/', { issuer_ref }],
  ['issuer/:issuer_ref/roles/:role/acme/', { issuer_ref, role }],
] as const satisfies readonly (readonly [string, Fields])[];

/** What clients cannot work without. */
const HEADERS = ['link', 'location', 'replay-nonce', 'retry-after'];

interface OpenSpec<F extends Fields> {
  readonly fields: F;
  readonly synopsis: string;
  readonly summary: string;
  readonly alsoHead?: true;
  readonly handler: (
    pki: Pki,
    directory: Directory,
    fields: FieldValues<F>,
    context: RequestContext,
  ) => Promise<ResponseWith>;
}

/** Paths of all directories that anybody reads without a signature. */
export const openPaths = <const F extends Fields>(end: string, spec: OpenSpec<F>): readonly PathDeclaration<Pki>[] =>
  PLACES.map(([place, placeFields]) => {
    const handler = (pki: Pki, fields: object, context: RequestContext): Promise<ResponseWith> =>
      inDirectory(pki, fields, context, (directory) => spec.handler(pki, directory, fields as FieldValues<F>, context));
    const read = { summary: spec.summary, response: protocolResponse, handler };
    return definePath(`${place}${end}`, {
      fields: { ...placeFields, ...spec.fields },
      help: { synopsis: spec.synopsis },
      unauthenticated: true,
      answerHeaders: HEADERS,
      read,
      ...(spec.alsoHead ? { head: read } : {}),
    });
  });

interface SignedSpec<F extends Fields> {
  readonly fields: F;
  readonly synopsis: string;
  readonly summary: string;
  /** `ordinary` if left out. */
  readonly effect?: WriteEffect;
  readonly handler: (exchange: Exchange, fields: FieldValues<F>) => Promise<AcmeAnswer>;
}

/**
 * Paths of all directories that take signed requests. They run on the active node, which knows what nonces were used.
 * What a handler throws leaves nothing behind.
 */
export const signedPaths = <const F extends Fields>(
  end: string,
  spec: SignedSpec<F>,
): readonly PathDeclaration<Pki>[] =>
  PLACES.map(([place, placeFields]) =>
    definePath(`${place}${end}`, {
      fields: { ...placeFields, ...spec.fields },
      help: { synopsis: spec.synopsis },
      unauthenticated: true,
      rawBody: true,
      effect: spec.effect ?? 'ordinary',
      answerHeaders: HEADERS,
      update: {
        summary: spec.summary,
        response: protocolResponse,
        handler: (pki: Pki, fields: object, context) =>
          inDirectory(pki, fields, context, async (directory) => {
            const exchange = await readExchange(pki, context, directory);
            const answer = await spec.handler(exchange, fields as FieldValues<F>);
            return { raw: answerOf(answer, await usualHeaders(pki, context, directory, answer.links)) };
          }),
      },
    }),
  );

/** Tells errors in the form of ACME. @throws RequestError */
async function inDirectory(
  pki: Pki,
  named: Named,
  context: RequestContext,
  body: (directory: Directory) => Promise<ResponseWith>,
): Promise<ResponseWith> {
  let directory: Directory | undefined;
  try {
    directory = await directoryFor(pki, context.view, named, context.relativePath);
    return await body(directory);
  } catch (error) {
    const problem = problemOf(error);
    if (!problem) throw error;
    const headers = directory ? await usualHeaders(pki, context, directory) : {};
    throw new RequestError('bad-request', problem.message, { cause: error, raw: problemAnswer(problem, headers) });
  }
}

/** What a role, an issuer or a certificate refuses is the client's mistake here, too. */
function problemOf(error: unknown): AcmeProblem | undefined {
  if (error instanceof AcmeProblem) return error;
  return error instanceof RequestError && error.code === 'bad-request' ? malformed(error.message) : undefined;
}
