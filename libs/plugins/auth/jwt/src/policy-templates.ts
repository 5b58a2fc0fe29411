import { TemplateError, parseNameTemplate } from '@coffer/name-template';
import { badRequest, policyNames } from '@coffer/sdk';
import type { MountContext } from '@coffer/sdk';
import type { Claims } from '@coffer/jwt-keys';

/** @throws RequestError for what is no template */
export function checkPolicyTemplates(policies: readonly string[]): void {
  for (const [at, policy] of policies.entries())
    toldToClient(`failed to parse template policy [${String(at)}]`, () => parseNameTemplate(policy));
}

/**
 * The policies of a token, filled from the claims that are texts. Empty ones are left out.
 *
 * @throws RequestError for a claim that the token does not have
 */
export function policiesBy(policies: readonly string[], claims: Claims, mount: MountContext): readonly string[] {
  const texts = Object.fromEntries(Object.entries(claims).filter((entry) => typeof entry[1] === 'string')) as Readonly<
    Record<string, string>
  >;
  const filled = policies.map((policy, at) =>
    toldToClient(`failed to template policy [${String(at)}]`, () => parseNameTemplate(policy).make(texts, mount)),
  );
  return policyNames(filled);
}

function toldToClient<T>(what: string, work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (error instanceof TemplateError) throw badRequest(`${what}: ${error.message}`);
    throw error;
  }
}
