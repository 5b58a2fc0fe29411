import { CubbyholeEngine } from '@coffer/engine-cubbyhole';
import type { EngineType } from '@coffer/sdk';
import { probedNode } from './probes/probed-node.fixture.ts';

const node = await probedNode({
  info: { kind: 'secret', names: ['cubbyhole'], singleton: { description: '', ownedByTokens: true } },
  type: new CubbyholeEngine() as unknown as EngineType,
});
afterAll(() => node.close());

async function wrap(path: string, body: Record<string, unknown>): Promise<string> {
  const response = await node.ask('POST', path, body, { headers: { 'x-vault-wrap-ttl': '60' } });
  return (response.body.wrap_info as { token: string }).token;
}

const read = (token: string) => node.ask('GET', 'cubbyhole/response', undefined, { token });
const unwrap = (token: string) => node.ask('POST', 'sys/wrapping/unwrap', {}, { token });

describe('cubbyhole/response', () => {
  it('returns a wrapped token as JSON text', async () => {
    const { body } = await read(await wrap('auth/token/create', { policies: ['default'] }));
    const { auth } = JSON.parse((body.data as { response: string }).response) as { auth: { client_token: string } };
    const lookup = await node.ask('GET', 'auth/token/lookup-self', undefined, { token: auth.client_token });
    expect(lookup.body.data).toMatchObject({ policies: ['default'] });
    expect(body.warnings).toEqual([expect.stringContaining('deprecated')]);
  });

  it.each([
    [read, read, unwrap],
    [unwrap, read, read],
  ])('gives the response to one of several concurrent requests', async (...ways) => {
    const token = await wrap('sys/wrapping/wrap', { a: 'b' });
    const responses = [...(await Promise.all(ways.map((way) => way(token)))), await unwrap(token)];
    expect(responses.filter(({ status }) => status === 200)).toHaveLength(1);
  });

  it('does not spend the token on a read that is denied', async () => {
    await node.ask('POST', 'sys/namespaces/other', {});
    const token = await wrap('sys/wrapping/wrap', { a: 'b' });
    expect((await node.ask('GET', 'other/cubbyhole/response', undefined, { token })).status).toBe(403);
    expect((await unwrap(token)).body.data).toEqual({ a: 'b' });
  });

  it('stays hashed in the audit log, however the mount is tuned', async () => {
    await node.ask('PUT', 'sys/audit/memory', { type: 'memory' });
    await node.ask('POST', 'sys/mounts/cubbyhole/tune', { audit_non_hmac_response_keys: 'response' });
    expect((await read(await wrap('sys/wrapping/wrap', { a: 'hush-hush' }))).status).toBe(200);
    expect(node.audit.lines.join()).toContain('cubbyhole/response');
    expect(node.audit.lines.join()).not.toContain('hush-hush');
  });

  it('is an ordinary secret for other tokens, also on their last use', async () => {
    const { body } = await node.ask('POST', 'auth/token/create', { policies: ['default'], num_uses: 2 });
    const token = (body.auth as { client_token: string }).client_token;
    await node.ask('POST', 'cubbyhole/response', { own: 'value' }, { token });
    expect((await read(token)).body.data).toEqual({ own: 'value' });
  });
});
