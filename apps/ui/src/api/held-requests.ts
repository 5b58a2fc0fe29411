import { nowMs } from '../clock.ts';
import { ApiError, AwaitingApproval, Cancelled, detailOf, requirementOf } from './api-error.ts';
import { Observable } from './observable.ts';
import { findRequest, forgetRequest, rememberRequest } from './own-requests.ts';
import type { OwnRequest } from './own-requests.ts';
import { promptUser } from './prompts.ts';
import { withStepUp } from './step-up.ts';
import type { Send } from './step-up.ts';
import type { Responses } from '@coffer/api-types';
import { notingEtag, withPrecondition } from './preconditions.ts';

const APPROVAL = 'x-coffer-approval';
/** How long a page may reuse a response that took an approval or an MFA code. */
const REUSE_MS = 5 * 60_000;
const BLOCKED_MAX = 3;

export const reasonHeader = (reason: string): Readonly<Record<string, string>> => ({
  'x-coffer-reason': encodeURIComponent(reason.toWellFormed()),
});

/** A request that a policy may hold for approval or MFA. */
export interface Outgoing {
  /** The same for equal requests. */
  readonly key: string;
  /** The same for a read and a write of one object. */
  readonly resource: string;
  readonly subject: string;
  /** See `CallOptions.reason`. */
  readonly reason?: string | undefined;
  readonly isRead: boolean;
  readonly hasBody: boolean;
  /** The page sends it by itself, so it opens no dialog. */
  readonly isBackground: boolean;
  readonly isReusable: boolean;
  readonly send: Send<Response>;
  readonly runApproved: (request: OwnRequest) => Promise<Response>;
}

/** Background reads of this page that need the user. After `unblock`, they succeed when they are sent again. */
export const blockedReads = new Observable<readonly (Outgoing & { readonly error: unknown })[]>([]);

const reusable = new Map<string, Response>();

/** When the user leaves a page. */
export function discardHeldReads(): void {
  reusable.clear();
  blockedReads.set([]);
}

/** Sends a request, and takes the user through its approval and MFA. @throws ApiError */
export async function sendAuthorized(request: Outgoing): Promise<Response> {
  const { key, resource, isBackground, isRead, isReusable } = request;
  if (!isRead && !isBackground) return sendWrite({ ...request, send: withPrecondition(resource, request.send) });
  const kept = isReusable ? reusable.get(key) : undefined;
  if (kept) return kept.clone();
  if (!isBackground) return notingEtag(resource, () => sendWithPrompts(request));
  try {
    return await request.send({ [APPROVAL]: 'check' });
  } catch (error) {
    const others = blockedReads.get();
    if (requirementOf(error) && others.length < BLOCKED_MAX && !others.some((other) => other.key === key))
      blockedReads.set([...others, { ...request, error }]);
    throw error;
  }
}

/** A write outdates the kept responses, unless it has not run: repeating it then needs no new approval to read. */
async function sendWrite(request: Outgoing): Promise<Response> {
  try {
    const response = await sendWithPrompts(request);
    reusable.clear();
    return response;
  } catch (error) {
    if (!(error instanceof Cancelled)) reusable.clear();
    throw error;
  }
}

/** @throws ApiError */
export async function unblock(request: Outgoing): Promise<void> {
  await sendWithPrompts(request);
  blockedReads.set(blockedReads.get().filter(({ key }) => key !== request.key));
}

async function sendWithPrompts(request: Outgoing): Promise<Response> {
  let attempts = 0;
  try {
    const response = await withStepUp(request.subject, (headers) => {
      attempts++;
      return request.send({ ...headers, [APPROVAL]: 'check' });
    });
    return attempts > 1 ? keep(request, response) : response;
  } catch (error) {
    const requirement = detailOf(error, 'approval-required');
    if (!requirement) throw error;
    return keep(request, await withApproval(request, requirement.approvers));
  }
}

function keep({ key, isReusable }: Outgoing, response: Response): Response {
  if (!isReusable && !reusable.has(key)) return response;
  reusable.set(key, response.clone());
  setTimeout(() => reusable.delete(key), REUSE_MS);
  return response;
}

async function withApproval(outgoing: Outgoing, approvers: string): Promise<Response> {
  const { key, subject, isRead, hasBody, send } = outgoing;
  for (;;) {
    let request = findRequest(key);
    if (!request) {
      const reason = outgoing.reason ?? (await promptUser({ kind: 'request', subject, approvers, isRead }));
      if (reason === undefined) throw new Cancelled('The request requires approval, and was not sent');
      const asking = { [APPROVAL]: 'request', ...reasonHeader(reason) };
      const response = await withStepUp(subject, (headers) => send({ ...headers, ...asking }));
      const held = await wrapInfoOf(response);
      // The policy has changed meanwhile.
      if (!held) return response;
      request = { accessor: held.accessor, subject, isRead, expiresMs: nowMs() + held.ttl * 1000 };
      rememberRequest(request, key, hasBody);
    }
    const choice = await promptUser({ kind: 'pending', subject, request });
    if (choice === 'run') return outgoing.runApproved(request);
    if (choice === 'outdated') {
      forgetRequest(request.accessor);
      throw new ApiError(409, 'Somebody else changed this object in the meantime. Check it, and request again');
    }
    if (choice === undefined) throw findRequest(key) ? new AwaitingApproval() : new Cancelled();
  }
}

type WrapInfo = NonNullable<Responses['POST sys/wrapping/rewrap']['wrap_info']>;

async function wrapInfoOf(response: Response): Promise<WrapInfo | null | undefined> {
  if (response.status !== 200 || !response.headers.get('content-type')?.includes('json')) return undefined;
  return ((await response.clone().json()) as { readonly wrap_info?: WrapInfo | null }).wrap_info;
}
