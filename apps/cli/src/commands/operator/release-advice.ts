/* The part of `operator upgrade check` that depends on the release which the server runs. */
import { ApiError, ConnectionError } from '@coffer/api-client';
import type { ApiClient } from '@coffer/api-client';
import { COFFER_VERSION, PREVIOUS_VERSION, compareVersions } from '@coffer/kernel';

const NEEDS_FULL_STOP =
  `This node runs a release before ${PREVIOUS_VERSION}, so a rolling upgrade is not possible. Upgrade to ` +
  `${PREVIOUS_VERSION} and finalize that first, or stop all nodes: see docs/operations/upgrades.md. Only the ` +
  `changes since ${PREVIOUS_VERSION} were checked; the changelog has the earlier ones.`;

const NOT_FINALIZED =
  `The upgrade to ${PREVIOUS_VERSION} is not finalized, so upgraded nodes would not serve. Start, upgrade or remove ` +
  'the nodes that "coffer operator upgrade status" names, and run "coffer operator upgrade finalize".';

/** What the check knows of the release that a node runs. */
export interface ServerRelease {
  /** Whether it is this release or a later one. False also if that is unknown. */
  readonly isUpgraded: boolean;
  /** Whether it, or the format of its data, is too old for a rolling upgrade. */
  readonly isTooOld: boolean;
  /** Set if the release or its data format could not be read. */
  readonly isUnknown?: true;
  /** Undefined if there is nothing to say. */
  readonly advice: string | undefined;
}

const isAtLeast = (version: string, wanted: string): boolean => compareVersions(version, wanted) >= 0;

const unknown = (reason: string): ServerRelease => ({
  isUpgraded: false,
  isTooOld: false,
  isUnknown: true,
  advice: `The release was not checked: ${reason}. A rolling upgrade needs a finalized ${PREVIOUS_VERSION}.`,
});

/** Asks the node for its version. A failure becomes the advice. */
export async function readRelease(client: Pick<ApiClient, 'send'>): Promise<ServerRelease> {
  try {
    const status = await client.send({ method: 'GET', path: 'sys/seal-status' });
    const version = /\+coffer\.(\d+\.\d+\.\d+)/.exec(String(status?.version))?.[1];
    if (version === undefined) return unknown('the node reports no version of Coffer');
    if (isAtLeast(version, COFFER_VERSION)) return { isUpgraded: true, isTooOld: false, advice: undefined };
    if (!isAtLeast(version, PREVIOUS_VERSION)) return { isUpgraded: false, isTooOld: true, advice: NEEDS_FULL_STOP };
    const upgrade = await client.send({ method: 'GET', path: 'sys/upgrade/status' });
    const { MIN_FORMAT } = await import('@coffer/server/upgrade-check');
    const format = upgrade?.data?.data_format;
    if (typeof format !== 'number') return unknown('the node reports no data format');
    const isTooOld = format < MIN_FORMAT;
    return { isUpgraded: false, isTooOld, advice: isTooOld ? NOT_FINALIZED : undefined };
  } catch (error) {
    if (!(error instanceof ApiError || error instanceof ConnectionError)) throw error;
    return unknown(error.message.replace(/\s+/g, ' '));
  }
}
