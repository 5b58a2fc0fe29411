import type { CorePathTraits } from '@coffer/core-api';
import { definePath, field } from '@coffer/sdk';
import type { AuthMethodType, PathDeclaration, PathTraits, ServerTraits } from '@coffer/sdk';
import { checkPlugin } from './check-plugin.ts';
import { specialPaths } from './special-paths.ts';

const operation = { summary: 'Nothing', handler: () => undefined };

const path = (pattern: string, traits: PathTraits & { list?: typeof operation } = {}): PathDeclaration<unknown> =>
  definePath(pattern, {
    fields: { name: field.name('A name.') },
    help: { synopsis: 'A path.' },
    read: operation,
    update: operation,
    ...traits,
  });

const check = (paths: PathDeclaration<unknown>[], more: Partial<AuthMethodType> = {}, version = 'v1.0.0'): void =>
  checkPlugin({
    kind: 'secret',
    version,
    type: { help: { synopsis: 'An engine.', description: '' }, paths, create: () => null, ...more },
  });

const open = { unauthenticated: true };

describe('what a plugin may declare', () => {
  it.each([
    ['ca', open, [], ['ca']],
    ['ca/:name?', open, [], ['ca', 'ca/+']],
    ['ca/:name/pem', open, [], ['ca/+/pem']],
    ['ca/:name*', open, [], ['ca', 'ca/*']],
    ['ca', { ...open, list: operation }, [], ['ca', 'ca/']],
    ['raw/:name', { sudo: true }, ['raw/*'], []],
    ['raw', { sudo: ['read', 'update'] as const }, ['raw'], []],
  ])('tells the server of %s with %j', (pattern, traits, root, unauthenticated) => {
    expect(specialPaths([path(pattern, traits), path('other/:name')])).toEqual({ root, unauthenticated });
  });

  it.each([
    [path('keys/:name', open), path('keys/config')],
    [path('keys/:name', open), path('keys', { list: operation })],
    [path('keys/public', open), path('keys/:name')],
    [path('keys/public', open), path(':name+')],
    [path('keys/:name+/pem', open), path('keys/:name+/private')],
    [path('keys/:name/export', { sudo: true }), path('keys/:name')],
    [path('keys/:name', open), path('keys/all', { sudo: true })],
  ])('rejects a pattern that would also decide the access to another path (%#)', (special, other) => {
    expect(() => check([special, other])).toThrow(/also matches/);
  });

  it.each<[PathTraits, string]>([
    [{ rawBody: true }, 'path "a" declares rawBody, which an external plugin cannot have'],
    [{ headers: ['x-a'] }, "tune the mount's passthrough_request_headers instead"],
    [{ sudo: ['update'] }, 'needs sudo for some operations only'],
    [{ sudo: ['create'] }, 'needs sudo for some operations only'],
    [{ ...open, login: true }, 'a plugin of the kind auth'],
    [{ clientCertificates: true }, 'a plugin of the kind auth'],
  ])('rejects %j', (traits, message) => {
    expect(() => check([path('a', traits)])).toThrow(message);
  });

  it('rejects hooks that no server would call, and a malformed version', () => {
    expect(() => check([], { cleanUp: () => undefined, loginAlias: () => '' })).toThrow(/cleanUp.*; .*loginAlias/);
    expect(() => check([], {}, '1.0')).toThrow('version "1.0" is not of the form v1.2.3');
  });
});

it.each(
  Object.entries({
    sinceFormat: 5,
    publicOperations: ['a'],
    onSecondary: 'serve',
    awaitsServingSites: true,
    onFullDisk: 'renewal',
    namespaceOf: 'caller',
    harmless: true,
    checksOtherPaths: true,
    alsoNeeds: 'more',
    protocolParameters: /^state$/,
    toleratedParameters: () => [],
    limitedBy: ['config'],
  } satisfies CorePathTraits & Required<ServerTraits>),
)("rejects the server's trait %s", (name, value) => {
  expect(() => check([path('a', { [name]: value })])).toThrow(`declares ${name}, which an external plugin cannot have`);
});
