import { UsageError } from './flags.ts';
import { requestPath, shownPath } from './page-address.ts';
import type { CommandContext } from './command.ts';

const HOST = 'http://127.0.0.1:8200';

describe('the address of a page', () => {
  it.each([
    ['/ui/secret/secret/prod/shop/stripe', 'secret/prod/shop/stripe'],
    ['/ui/secret/team/kv/a%20b%25/%C3%BC?x=1#y', 'team/kv/a b%/ü'],
    ['/ui/policies/shop', 'sys/policies/acl/shop'],
    ['/ui/engine/pki/', 'pki'],
    ['/ui/engine/transit/?at=all', 'transit'],
    ['/ui/engine/pki/?at=roles%2F%7Bname%7D', 'pki/roles'],
    ['/ui/engine/pki/?at=roles%2F%7Bname%7D&name=web', 'pki/roles/web'],
    ['/ui/engine/auth/approle?at=role%2F%7Brole_name%7D%2Fsecret-id', 'auth/approle/role'],
    ['/v1/secret/data/app', 'secret/data/app'],
    ['/ui/vault/secrets/secret/kv/prod%2Fshop/details?version=2', 'secret/prod/shop'],
    ['/ui/vault/secrets/secret/kv/shop', 'secret/shop'],
    ['/ui/vault/secrets/secret/kv/list/prod/', 'secret/prod'],
    ['/ui/vault/secrets/old/show/prod/shop', 'old/prod/shop'],
    ['/ui/vault/policy/acl/shop/edit', 'sys/policies/acl/shop'],
  ])('%s shows %s', (address, path) => {
    expect(shownPath(HOST + address)).toMatchObject({ path, origin: HOST });
  });

  it('is none without a scheme', () => {
    expect(['secret/app', 'ui/secret/app', 'http:', ''].map(shownPath)).toEqual(Array(4).fill(undefined));
  });

  it.each(['/ui/sessions', '/ui/', '/', '/ui/secret/a%zz'])('%s is refused: it shows no path', (address) => {
    expect(() => shownPath(HOST + address)).toThrow(UsageError);
  });

  it('leads to where the API has the secret, on the server of the settings alone', async () => {
    const said: string[] = [];
    const probe = { send: () => Promise.resolve({ data: { path: 'secret/', options: { version: '2' } } }) };
    const client = { settings: { address: `${HOST}/` } };
    const context = { client, probe, print: { error: (text: string) => said.push(text) } } as unknown as CommandContext;
    expect(await requestPath(context, 'secret/a')).toBe('secret/a');
    expect(await requestPath(context, `${HOST}/ui/secret/secret/a/b`)).toBe('secret/data/a/b');
    expect(await requestPath(context, `${HOST}/ui/secret/secret/a`, 'metadata')).toBe('secret/metadata/a');
    expect(said).toEqual([]);
    expect(await requestPath(context, 'https://evil.example/ui/policies/shop')).toBe('sys/policies/acl/shop');
    expect(said).toEqual([
      `Sending the request to ${HOST}/, not https://evil.example: only the path of the URL is used`,
    ]);
  });

  it.each([
    ['team', undefined],
    ['team%2Fapp', 'team/'],
    ['', 'team/'],
    ['root', 'team/'],
  ])('of the namespace "%s" is refused by a command that asks in %s', async (named, namespace) => {
    const context = { client: { settings: { address: HOST, namespace } } } as unknown as CommandContext;
    const address = `${HOST}/ui/vault/policy/acl/shop?namespace=${named}`;
    await expect(requestPath(context, address)).rejects.toThrow(/^The URL is in the namespace .* expected -namespace=/);
  });

  it('is of the root where it names no namespace, and of any where such pages never do', async () => {
    const context = { client: { settings: { address: HOST, namespace: 'team/' } } } as unknown as CommandContext;
    await expect(requestPath(context, `${HOST}/ui/vault/policy/acl/shop`)).rejects.toThrow('expected -namespace=root');
    expect(await requestPath(context, `${HOST}/ui/policies/shop`)).toBe('sys/policies/acl/shop');
    await expect(requestPath(context, `${HOST}/ui/policies/shop?namespace=b`)).rejects.toThrow('expected -namespace=b');
  });

  it.each([
    ['?namespace=team%2Fapp', 'team/app/'],
    ['?namespace=root', undefined],
    ['?namespace=', undefined],
    ['', undefined],
  ])('with "%s" is taken by a command that asks in %s', async (query, namespace) => {
    const context = { client: { settings: { address: HOST, namespace } } } as unknown as CommandContext;
    expect(await requestPath(context, `${HOST}/ui/vault/policy/acl/shop${query}`)).toBe('sys/policies/acl/shop');
  });
});
