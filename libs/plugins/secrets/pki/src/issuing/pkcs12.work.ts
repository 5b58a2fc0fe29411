import { offLoopWork } from '@coffer/sdk';
import type { Pkcs12Contents } from './pkcs12-archive.ts';

/** Only a worker thread that builds an archive loads PKI.js. @returns base64 */
export async function encodePkcs12(contents: Pkcs12Contents): Promise<string> {
  const { pkcs12Archive } = await import('./pkcs12-archive.ts');
  return (await pkcs12Archive(contents)).toString('base64');
}

export const encodingPkcs12 = offLoopWork(import.meta.url, encodePkcs12);
