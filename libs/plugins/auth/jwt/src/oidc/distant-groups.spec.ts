import { createServer } from 'node:http';
import type { Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { httpClient } from '@coffer/http-client';
import { tokenFor, pem, withRole } from '../jwt-world.fixture.ts';
import { distantGroups, graphGroups } from './distant-groups.ts';

describe('groups that do not fit into a token', () => {
  let server: Server;
  let issuer: string;

  beforeAll(async () => {
    // As the directory answers (getMemberObjects of Microsoft Graph).
    server = createServer(({ method, headers, url }, response) => {
      const isRight =
        method === 'POST' && headers.authorization === 'Bearer key' && url === '/v1.0/users/1/getMemberObjects';
      response.writeHead(isRight ? 200 : 403).end(JSON.stringify({ value: ['g1', 'g2'] }));
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    issuer = `http://127.0.0.1:${String((server.address() as AddressInfo).port)}`;
  });

  afterAll(() => {
    server.closeAllConnections();
    server.close();
  });

  const groupsAt = (endpoint: unknown, accessToken = 'key') =>
    distantGroups({ _claim_names: { groups: 'src1' }, _claim_sources: { src1: { endpoint } } }, 'groups', {
      issuer,
      accessToken,
      client: httpClient({ timeoutMs: 1000 }),
    });

  it('are fetched where the claims say', async () => {
    expect(await groupsAt(`${issuer}/v1.0/users/1/getMemberObjects`)).toEqual(['g1', 'g2']);
    await expect(groupsAt(`${issuer}/v1.0/users/1/getMemberObjects`, 'other')).rejects.toThrow('status 403');
    expect(await groupsAt(undefined)).toBeUndefined();
  });

  it('are fetched at a JWT login by distributed_claim_access_token', async () => {
    const config = { jwt_validation_pubkeys: [pem], bound_issuer: issuer, provider_config: { provider: 'azure' } };
    const engine = await withRole({ groups_claim: 'groups' }, config);
    const endpoint = `${issuer}/v1.0/users/1/getMemberObjects`;
    const jwt = tokenFor(engine, { iss: issuer, _claim_names: { groups: 's' }, _claim_sources: { s: { endpoint } } });
    const login = (accessToken: string) =>
      engine.update('login', { role: 'app', jwt, distributed_claim_access_token: accessToken });
    expect((await login('key'))?.login?.groupAliases).toEqual(['g1', 'g2']);
    await expect(login('other')).rejects.toThrow('status 403');
    await expect(login('')).rejects.toThrow('"groups" claim not found');
  });

  it('are those of the owner of the access token with fetch_groups', async () => {
    const client = httpClient();
    const asked: string[] = [];
    const send: typeof client.send = (request) => {
      asked.push(request.url);
      return client.send({ ...request, url: `${issuer}/v1.0/users/1/getMemberObjects` });
    };
    expect(await graphGroups('key', { ...client, send })).toEqual(['g1', 'g2']);
    expect(asked).toEqual(['https://graph.microsoft.com/v1.0/me/getMemberObjects']);
  });

  it('cost no access token elsewhere', async () => {
    for (const place of [
      'https://evil.example/',
      'https://graph.microsoft.com.evil.example/',
      'http://graph.windows.net/',
    ])
      await expect(groupsAt(place)).rejects.toThrow('not a known endpoint of the provider');
  });
});
