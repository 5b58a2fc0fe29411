import { ApiError } from '@coffer/api-client';
import type { ApiClient } from '@coffer/api-client';
import { PatientClient } from '../client/patient-client.ts';
import { hasDotSegment } from '../source/dot-segments.ts';
import { SourceError } from '../source/source-error.ts';
import { NAMESPACES } from '../translate/entries.ts';
import type { Entries } from '../translate/entries.ts';
import type { Here } from './here.ts';
import { keyOf } from './journal.ts';

/** A namespace of the source, and what takes it over. */
export interface Space {
  /** In the source. */
  readonly id: string;
  /** '' for the root; others end with `/`. */
  readonly path: string;
  readonly entries: Entries;
  /** The namespaces above, from the root down. */
  readonly ancestors?: readonly Space[];
  /** Speaks to the namespace, whether it is there yet or not. */
  readonly client: ApiClient;
  readonly here: Here;
  /** Of a namespace that the import has created, or is to create. */
  readonly toBeMade?: { readonly name: string; readonly parent: ApiClient; readonly metadata: unknown };
}

interface OldNamespace {
  readonly id: string;
  readonly uuid: string;
  readonly path: string;
  readonly custom_metadata: Readonly<Record<string, string>> | null;
}

/** A namespace with a seal of its own: the keys of the others do not open it. */
const SEAL = 'core/seal-config';

/** A space with all below it, the upper ones first. @param all the whole source @throws SourceError `unreadable` */
export async function* spacesFrom(all: Entries, space: Space): AsyncGenerator<Space> {
  yield space;
  const ancestors = [...(space.ancestors ?? []), space];
  for await (const [, old] of space.entries.each<OldNamespace>(NAMESPACES)) {
    const entries = all.within(`namespaces/${old.uuid}/`);
    if (!entries.has(SEAL)) yield* spacesFrom(all, { ...(await spaceOf(old, entries, space)), ancestors });
  }
}

async function spaceOf(old: OldNamespace, entries: Entries, { client: parent, here, path }: Space): Promise<Space> {
  const name = old.path.slice(path.length).replace(/\/$/, '');
  if (hasDotSegment(name)) throw new SourceError('unreadable', `invalid namespace name: ${name}`);
  const { settings } = parent;
  const client = new PatientClient(parent, { namespace: `${settings.namespace ?? ''}${name}/` });
  const isThere = await hasNamespace(parent, name);
  const isImported = here.journal.owns(keyOf({ namespace: settings.namespace ?? '', id: `sys/namespaces/${name}` }));
  return {
    id: old.id,
    path: old.path,
    entries,
    client,
    here: await here.within(client, isThere),
    ...(isThere && !isImported ? {} : { toBeMade: { name, parent, metadata: old.custom_metadata ?? {} } }),
  };
}

async function hasNamespace(parent: ApiClient, name: string): Promise<boolean> {
  try {
    await parent.send({ method: 'GET', path: `sys/namespaces/${name}` });
    return true;
  } catch (error) {
    if (error instanceof ApiError && error.isMissing) return false;
    throw error;
  }
}
