import type { OffLoop } from '@coffer/sdk';
import { withMixedEncodings } from '../issuers/authority.ts';
import type { Pki } from '../pki.ts';
import { rebuildLists } from './crl.ts';

/**
 * A migration. In data up to format 5, two encodings of a CA's name count as two CAs, so that each of their CRLs has
 * only a part of the revocations. This signs complete ones.
 */
export async function repairCrls(pki: Pki): Promise<void> {
  const { mount } = pki;
  const offLoop: OffLoop = (work, ...args) => mount.offLoop(work, ...args);
  for (const { id } of await withMixedEncodings(mount.view))
    await mount.transact((view) => rebuildLists(pki, view, offLoop, mount.clock.nowMs(), id, 'revocation'));
}
