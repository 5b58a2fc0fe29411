import { expect, it } from '@jest/globals';
import type { CoreRequestContext } from '@coffer/core-api';
import { search } from './search.ts';
import type { SecretsService } from './secrets-service.ts';

it('warns of an unavailable mount, if the caller may know of it', async () => {
  const mounts = ['own/', 'other/'].map((prefix) => ({ prefix, type: { secrets: {} }, entry: {}, unavailable: 'x' }));
  const acl = { touches: (_: unknown, prefix: string) => prefix === 'own/' };
  const service = { router: { all: () => mounts }, principalOf: () => ({ acl }) } as unknown as SecretsService;
  const warnings: string[] = [];
  const context = { request: {}, warn: (text: string) => warnings.push(text) } as unknown as CoreRequestContext;
  await search(service, context, { text: '', customMetadata: {}, folder: '', after: '', limit: 1 });
  expect(warnings).toEqual(['own/ was not searched: the mount is unavailable']);
});
