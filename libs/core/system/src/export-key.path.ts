import type { Barrier } from '@coffer/barrier';
import { defineCorePath } from '@coffer/core-define-part';
import { usingThenWipe } from '@coffer/kernel';
import { returns, schema } from '@coffer/sdk';
import type { PathDeclaration } from '@coffer/sdk';

const KEY_BYTES = 32;

const response = returns.data({ key: schema.string('An HMAC-SHA-256 key, in base64.') });

/**
 * `sys/config/export-key`. The server uses this key for nothing, so its holder learns nothing of other hashes. Each
 * namespace has its own, so that a tenant can test no guesses against the files of another.
 */
export function exportKeyPath(barrier: () => Barrier): PathDeclaration<unknown> {
  return defineCorePath('config/export-key', {
    fields: {},
    help: {
      synopsis: 'Returns the key with which "operator export" hashes the values that it hides.',
      description: 'With this key and the exported files of the namespace, guesses of those values can be tested.',
    },
    sudo: true,
    secretAnswer: true,
    rootNamespaceOnly: false,
    read: {
      summary: 'Read the export key',
      response,
      handler: (_: unknown, _fields, { request }) => {
        const secret = barrier().derive(`export/${request.namespace.id}`, KEY_BYTES, barrier().derivationVersion());
        const key = usingThenWipe(secret.reveal(), (bytes) => Buffer.from(bytes).toString('base64'));
        return { data: { key } };
      },
    },
  });
}
