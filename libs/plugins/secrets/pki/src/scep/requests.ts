import { hash } from 'node:crypto';
import { collection, defineTask } from '@coffer/sdk';
import type { Pki } from '../pki.ts';
import type { Message } from './read-message.work.ts';

/**
 * Requests that got a certificate, until it expires. By the hash of their encrypted content key: clients reuse a
 * transaction ID, and a new signature can replace the nonce.
 */
export const requests = collection<{ readonly signerHash: string; readonly serialKey: string }>('scep/request/');

export const expiringRequests = defineTask('scep-request', {
  run: ({ mount }: Pki, id: string) => mount.transact((view) => requests.delete(view, id)),
});

export const fingerprintOf = ({
  encryptedKey,
  signer,
}: Message): { readonly id: string; readonly signerHash: string } => ({
  id: hash('sha256', encryptedKey),
  signerHash: hash('sha256', signer),
});
