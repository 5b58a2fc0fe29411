import { encryptFor } from '@coffer/barrier';
import type { AesGcmBarrier, InitRequest, InitResult, SealManager } from '@coffer/barrier';
import { setSudoMovesCredentials } from '@coffer/core-records';
import { isInDoubt } from '@coffer/storage';
import { writeClusterInfo } from './cluster-info.ts';
import { writeEnterpriseEdition } from './reported-edition.ts';
import type { NodeParts } from '../node-parts.ts';
import { writeSeedProgress } from '../seed-progress.ts';
import type { ServiceLifecycle } from '../service-lifecycle.ts';
import { MIGRATIONS } from '../upgrade/migrations.ts';
import { MIGRATIONS_RECORD, encodeMigrationCount } from '../upgrade/run-migrations.ts';
import { writeRecord } from '../write-record.ts';

/** The node that founds a cluster. */
export interface FoundingNode {
  readonly parts: NodeParts;
  readonly barrier: AesGcmBarrier;
  readonly seal: SealManager;
  readonly life: ServiceLifecycle;
  /** Ends what was begun. */
  readonly abandon: () => Promise<void>;
}

/** The keys of a new cluster: shown this once. */
export type FoundedCluster = InitResult & { readonly rootToken: string };

/**
 * Founds a cluster: its keys, its first records and its root token. The node is unsealed then.
 *
 * @param developmentToken the id of the root token; undefined: one is made up
 * @throws RequestError for a request that does not fit; StorageError
 */
export async function foundCluster(
  node: FoundingNode,
  request: InitRequest,
  developmentToken: string | undefined,
): Promise<FoundedCluster> {
  const { cluster, random, log } = node.parts;
  const founding = await node.seal.found(request);
  const freshId = random.uuid();
  const id = (await cluster?.bootstrap(freshId)) ?? freshId;
  try {
    await founding.begin();
    const token = await writeFirstRecords(node, id, developmentToken);
    const { rootTokenPgpKey } = request;
    const rootToken =
      rootTokenPgpKey === undefined ? token : Buffer.from(await encryptFor(rootTokenPgpKey, token)).toString('base64');
    // Keys that nobody got would open a cluster that nobody can begin anew.
    request.signal?.throwIfAborted();
    if (await isInDoubt(() => founding.commit()))
      log.warn('the outcome of the initialization is unknown: check the status, and retry if it is not initialized');
    return { ...founding.result, rootToken };
  } catch (error) {
    await node.abandon();
    throw error;
  }
}

/** On a barrier that was just unsealed; starts the services. @returns the root token */
async function writeFirstRecords(
  { parts, barrier, life }: FoundingNode,
  id: string,
  developmentToken: string | undefined,
): Promise<string> {
  const { clusterName, random, ha, cluster } = parts;
  const name = clusterName ?? `vault-cluster-${Buffer.from(random.bytes(4)).toString('hex')}`;
  await writeClusterInfo({ ha, barrier }, { id, name });
  await life.formats.initialize();
  await writeRecord({ ha, barrier }, MIGRATIONS_RECORD, encodeMigrationCount(MIGRATIONS.length));
  await writeEnterpriseEdition({ ha, barrier });
  await cluster?.createTls(barrier);
  await life.start();
  const services = life.unsealed();
  const { transactor, tokens } = services;
  if (parts.hasSeeds) await writeSeedProgress(services, []);
  const origin = developmentToken === undefined ? 'root' : 'create';
  const { token } = await transactor.run((tx) => {
    setSudoMovesCredentials(tx, true);
    return tokens.createRoot(tx, developmentToken, origin);
  });
  return token.reveal();
}
