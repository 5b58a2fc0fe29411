import type { KnownParts } from '@coffer/core-api';
import { prefixOf } from '@coffer/core-router';
import { loopShare } from '@coffer/kernel';
import type { Unhandled } from '../exposed-targets.ts';
import { timeOf } from '../incident-report.ts';
import type { Findings } from '../incident-report.ts';
import type { Investigation } from '../investigation.ts';
import { isChange } from '../path-accesses.ts';
import { redacted } from '../redaction.ts';
import { exposedCopies } from '../still-exposed.ts';
import type { Step } from './removal.ts';

type Deps = Pick<KnownParts, 'clients'>;

async function* credentialSteps({ credentials }: Investigation): AsyncGenerator<Step> {
  for (const credential of credentials.values()) {
    const { kind, route, issuance, id = '' } = credential;
    const { status, remedy } = await credentials.stateOf(credential);
    const row = { type: kind.type, namespace: route.mount.entry.namespace, name: `${route.spelledPath} ${id}`.trim() };
    if (remedy !== undefined || status === 'unknown')
      yield { ...row, list: 'remaining', detail: remedy ?? 'it may still be valid: find and revoke it' };
    if (status !== 'active') continue;
    const hasEnded = async (): Promise<boolean> => (await credentials.stateOf(credential)).status === 'inactive';
    const request = credentials.revocationOf(credential);
    yield { ...row, list: 'services', detail: `issued ${timeOf(issuance.timeMs)}`, request, hasEnded };
  }
}

function* secretSteps({ secrets, static_roles: roles }: Findings): Generator<Step> {
  for (const [type, rows] of Object.entries({ secret: secrets, 'static-role': roles }))
    for (const row of rows) {
      const { namespace, path, status, read_time: time, remedy, synced_copies: copies = [] } = row;
      const awaitsRotation = 'rotation' in row && (row.rotation === 'pending' || row.rotation === 'unknown');
      if (['replaced', 'dismissed', 'rotated'].includes(status) && !awaitsRotation) continue;
      const notes = [`last read ${time}`, ...copies.map(({ destination }) => `synced to ${destination}`)];
      if ('passwords' in row && remedy) notes.push('it has alternating users, so rotate it with revoke_former=true');
      const isAboutSync = !awaitsRotation && status !== 'unknown' && status !== 'manual';
      if (remedy)
        notes.push(isAboutSync ? 'they set up its sync: check where that sends before you replace it' : remedy);
      yield { list: 'secrets', type, namespace: { path: namespace }, name: path, detail: notes.join('; ') };
    }
}

function* copySteps({ copies }: Findings): Generator<Step> {
  for (const copy of copies.rows) {
    if (exposedCopies([copy]).length === 0) continue;
    const { namespace, path, remedy, synced_copies: synced = [] } = copy;
    const notes = ['it holds a value that they read', ...synced.map(({ destination }) => `synced to ${destination}`)];
    const detail = [...notes, ...(remedy ? [remedy] : [])].join('; ');
    yield { list: 'secrets', type: 'copy', namespace: { path: namespace }, name: path, detail };
  }
}

/** Leaves them to review. Nothing tells a service's user from a colleague's, so none is deleted. */
async function* requestSteps({ clients }: Deps, unhandled: readonly Unhandled[]): AsyncGenerator<Step> {
  const users = new Map<string, ReadonlySet<string>>();
  for (const { namespace, path, access, remedy } of unhandled) {
    const isCreation = access.operation === 'create' && !access.isInDoubt && path.startsWith('auth/');
    if (isCreation && !users.has(namespace.id)) {
      const { grants } = await clients.grants(namespace);
      const stored = grants.filter(({ grant }) => grant.type === 'user' && grant.hasCredentials);
      users.set(namespace.id, new Set(stored.map(({ mount, grant }) => mount.accessor + prefixOf(mount) + grant.path)));
    }
    if (isCreation && users.get(namespace.id)?.has(access.mountAccessor + path)) {
      const detail = 'they created this user, and may know its password: change that, or remove its access too';
      yield { list: 'remaining', type: 'user', namespace, name: path, detail };
      continue;
    }
    const advice = isChange(access) ? 'what it changed or issued may still be in effect' : remedy;
    const detail = `${access.operation}, last at ${timeOf(access.lastMs)}: ${advice}`;
    yield { list: 'remaining', type: 'request', namespace, name: path, id: access.operation + path, detail };
  }
}

/** What only the audit logs show. */
export async function loggedSteps(deps: Deps, investigation: Investigation, findings: Findings): Promise<Step[]> {
  const steps: Step[] = [];
  const sources = [
    credentialSteps(investigation),
    secretSteps(findings),
    copySteps(findings),
    requestSteps(deps, findings.unhandled),
  ];
  for (const source of sources)
    for await (const step of source) {
      await loopShare();
      steps.push({ id: step.name, ...step, name: redacted(step.name, investigation) });
    }
  return steps;
}
