import { policyPath } from './names.ts';
import { optionalRequest } from './request.ts';
import type { SendRequest } from './request.ts';

interface Report {
  readonly dependents: readonly { readonly names: readonly string[]; readonly hidden: boolean }[];
  readonly dependents_unknown: string;
}

/** The names of what depends on the object at `path`. */
export async function dependentsOf(send: SendRequest, path: string): Promise<{ names: string[]; isComplete: boolean }> {
  const report = (await optionalRequest<Report>(send, { method: 'POST', path: 'sys/dependents', body: { path } }))
    ?.data;
  const names = report?.dependents.flatMap((each) => [
    ...each.names,
    ...(each.hidden ? ['objects hidden from you'] : []),
  ]);
  return { names: names ?? [], isComplete: report !== undefined && !report.dependents_unknown };
}

/** A policy's name outlives the policy in whatever holds it, and grants access again once the name is reused. */
export async function holdersOf(
  send: SendRequest,
  policies: readonly string[],
  isIgnored: (holder: string) => boolean = () => false,
): Promise<{ readonly holders: readonly string[]; readonly unknown: readonly string[] }> {
  const holders: string[] = [];
  let isComplete = true;
  for (const policy of policies) {
    const found = await dependentsOf(send, policyPath(policy));
    const names = found.names.filter((name) => !isIgnored(name));
    if (names.length > 0) holders.push(`The policy ${policy} is held by: ${names.join(', ')}.`);
    isComplete &&= found.isComplete;
  }
  return {
    holders,
    unknown: isComplete ? [] : ["Could not check what else holds the names of the project's policies."],
  };
}
