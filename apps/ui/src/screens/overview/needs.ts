import type { Data } from '@coffer/api-types';
import type { Authority } from '../../certificates/authorities.ts';
import { LISTED_MAX, isEnding } from '../../certificates/use-certificates.ts';
import type { Certificate } from '../../certificates/use-certificates.ts';
import type { Condition } from '../../conditions/use-conditions.ts';
import type { RaftState } from '../../session/cluster.ts';
import { count, lasts } from '../../words/time.ts';
import { NEARLY_FULL } from '../admin/quota-api.ts';
import { RESOURCES, RESOURCE_LABELS, amountOf } from '../admin/tenant-quota-api.ts';

/** Something that a person has to do. */
export interface Need {
  readonly subject: string;
  readonly text: string;
  /** The screen for it, below `/ui`. */
  readonly link?: { readonly label: string; readonly to: string };
}

/** @param certificates the latest for each set of names, among those that expire soon */
export function needsOfCertificates(certificates: readonly Certificate[], nowMs: number): readonly Need[] {
  const ending = certificates.filter((one) => one.toMs > nowMs && isEnding(one, nowMs)).sort((a, b) => a.toMs - b.toMs);
  const [first] = ending;
  if (!first) return [];
  const left = lasts((first.toMs - nowMs) / 1000);
  const link = { label: 'View certificates', to: '/certificates' };
  if (ending.length === 1)
    return [{ subject: `Certificate ${first.name}`, text: `in ${first.mount} expires in ${left}.`, link }];
  return [
    {
      subject: `${ending.length >= LISTED_MAX ? 'At least ' : ''}${count(ending.length, 'certificate')}`,
      text: `are near expiry. The first is ${first.name} in ${first.mount}, in ${left}.`,
      link,
    },
  ];
}

/** The limits that a namespace has reached or nearly so. A limit of 0 forbids a resource on purpose. */
export function needsOfQuotas({ usage, quotas }: Data<'GET sys/quotas/usage'>): readonly Need[] {
  const link = { label: 'View quotas', to: '/quotas' };
  return quotas.flatMap((quota) =>
    RESOURCES.flatMap((resource) => {
      const used = usage[resource];
      const limit = quota[`max_${resource}`];
      if (used === null || limit <= 0 || used < NEARLY_FULL * limit) return [];
      const amounts = `${RESOURCE_LABELS[resource]}: ${amountOf(resource, used)} of ${amountOf(resource, limit)}`;
      const text = `is ${used < limit ? 'nearly full' : 'full'}. ${amounts}.`;
      return { subject: `The quota of ${quota.path}`, text, link };
    }),
  );
}

const CA_NOTICE_MS = 30 * 86_400_000;

/** CAs that expire within 30 days, whatever their lifetime, except former ones that have a successor. */
export function endingAuthorities(all: readonly Authority[], nowMs: number): readonly Authority[] {
  const isInUse = ({ isDefault, mount, name, toMs }: Authority): boolean =>
    isDefault ||
    (toMs > nowMs && !all.some((other) => other.mount === mount && other.name === name && other.toMs > toMs));
  const ending = all.filter((one) => one.toMs - nowMs < CA_NOTICE_MS && isInUse(one));
  // A root is also imported into the mounts of its intermediates.
  return [...Map.groupBy(ending, ({ certificate }) => certificate).values()].flatMap(
    (copies) => copies.find(({ isDefault }) => isDefault) ?? copies.slice(0, 1),
  );
}

const HIDDEN = 'This node is responding. Your policies do not allow viewing the other nodes.';

/** The answer to "is it well?". @param skipped what the token may not check */
export function verdictOf(
  conditions: readonly Pick<Condition, 'severity' | 'status'>[],
  needs: readonly Need[],
  skipped: readonly string[],
): string {
  const total = conditions.length + needs.length;
  if (total === 0) return `Serving. ${skipped.length === 0 ? 'Nothing needs attention.' : 'Some checks were skipped.'}`;
  const isCritical = conditions.some(({ severity, status }) => severity === 'critical' && status === 'active');
  return `${isCritical ? 'Critical' : 'Serving'}. ${words(total)} ${total === 1 ? 'issue needs' : 'issues need'} attention.`;
}

export function evidenceOf(raft: RaftState | null, storage: string, namespace: string): string {
  if (namespace !== '') return `This covers the namespace ${namespace}, not the cluster.`;
  if (!raft) return storage === 'raft' ? HIDDEN : `This node is responding. Its storage backend is ${storage}.`;
  const servers = Object.values(raft.servers);
  const well = servers.filter(({ healthy }) => healthy).length;
  const together =
    servers.length === 1
      ? 'The cluster has one node'
      : well === servers.length
        ? `All ${words(servers.length).toLowerCase()} nodes are healthy`
        : `${String(well)} of ${String(servers.length)} nodes are healthy`;
  const spare =
    raft.failure_tolerance === 0
      ? 'It cannot tolerate a node failure'
      : `${words(raft.failure_tolerance)} can fail without losing quorum`;
  return `${together}. ${spare}.`;
}

const words = (number: number): string =>
  ['No', 'One', 'Two', 'Three', 'Four', 'Five', 'Six', 'Seven'][number] ?? String(number);
