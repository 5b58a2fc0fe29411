/* What approvals need to know of a write to a policy. */
import { coreContext } from '@coffer/core-authorizer';
import { entryRevision } from '@coffer/core-records';
import { foldName, policyText } from '@coffer/sdk';
import type { RequestContext, WriteReview } from '@coffer/sdk';
import { lineDiff } from './history/line-diff.ts';
import { recordKey } from './policy-service.ts';
import type { PolicyService } from './policy-service.ts';

/** Reads of a policy come from a cache, so a list could not tell from them that a request is out of date. */
export async function dependsOnPolicy(
  _: PolicyService,
  { name }: { readonly name: string },
  context: RequestContext,
): Promise<readonly string[]> {
  await entryRevision(coreContext(context).transaction, recordKey(context.request.namespace.id, foldName(name)));
  return [name];
}

/** @param sent the text of the request; a patch may have none */
export async function reviewPolicy(
  policies: PolicyService,
  { request: { namespace, operation } }: RequestContext,
  sentName: string,
  sent: string | undefined,
): Promise<WriteReview> {
  const name = foldName(sentName);
  const readPath = `policies/acl/${name}`;
  const before = (await policies.get(namespace, name))?.text ?? '';
  const after = operation === 'delete' ? '' : sent && policyText(sent);
  const text = after ?? before;
  return {
    readPath,
    policy: { name, text, diff: lineDiff(before, text), textPath: after === undefined ? readPath : undefined },
  };
}
