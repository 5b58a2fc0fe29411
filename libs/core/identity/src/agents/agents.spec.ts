import { generateKeyPairSync } from 'node:crypto';
import { SignJWT } from 'jose';
import { servedPaths } from '@coffer/core-define-part';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { Asker } from '@coffer/sdk';
import { askPaths, outcomeOf } from '@coffer/testing';
import { world as identityWorld } from '../identity-world.fixture.ts';
import { issuerProfilePaths } from './issuer-profile.path.ts';

const ISSUER = 'https://id.example.com';
const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
const other = generateKeyPairSync('ec', { namedCurve: 'P-256' });
const pem = publicKey.export({ type: 'spki', format: 'pem' });
const profile = { issuer_id: `${ISSUER}/`, use_jwks: false, public_keys: [{ key_id: 'k', pem }] };
const details = [{ type: 'vault:path_access', path: 'secret/data/a', capabilities: ['read', 'recover'] }];

/** An issuer, a person and an agent that it knows. */
async function world(settings: object = {}, agent: object = {}) {
  const all = identityWorld();
  const sys = askPaths(
    servedPaths(issuerProfilePaths, () => all.service),
    all.transactor,
  );
  const set = (data: object) => sys.ask('update', 'config/oauth-resource-server/idp', { ...data });
  await set({ ...profile, ...settings });
  const { config_id: id } = (await sys.ask('read', 'config/oauth-resource-server/idp'))?.data ?? {};
  const accessor = `oauth-resource-server_root_${String(id)}`;
  const known = async (name: string): Promise<string> => {
    const entity = await all.make('entity', { name });
    const alias = { name: `${name}-alias`, external_id: `${name}-id`, mount_accessor: accessor, canonical_id: entity };
    await all.ask('update', 'entity-alias', alias);
    return entity;
  };
  const [ann, bot] = [await known('ann'), await known('bot')];
  const register = { display_name: 'Bot', entity_id: bot, ceiling_policies: 'bots', ...agent };
  const agentId = await all.make('agent-registry/register', register);
  const token = (claims: object, key = privateKey, header: object = { kid: 'k' }) =>
    new SignJWT({ iss: ISSUER, authorization_details: details, exp: all.clock.nowMs() / 1000 + 60, ...claims })
      .setProtectedHeader({ alg: 'ES256', ...header })
      .sign(key);
  const entryOf = async (text: string, remoteAddress = '10.0.0.1') => {
    const connection = { remoteAddress, remotePort: 1 } as Asker['connection'];
    const request = { namespace: ROOT_NAMESPACE, connection, signal: new AbortController().signal };
    const found = all.service.agentToken(text, 'salted', request);
    return found.catch(({ status, message }: { status: number; message: string }) => [status, message]);
  };
  const enter = async (claims: object) => entryOf(await token(claims));
  return { ...all, sys, set, ann, bot, agentId, token, entryOf, enter, accessor };
}

describe('the token of an agent', () => {
  it('is good for what it says, for a while', async () => {
    const { enter, bot, agentId, clock } = await world();
    expect(await enter({ sub: 'bot-id' })).toMatchObject({
      entityId: bot,
      policies: ['default'],
      type: 'batch',
      displayName: 'agent-Bot',
      metadata: { agent: 'Bot', agent_id: agentId, issuer: ISSUER, subject: 'bot-id' },
      expiresMs: clock.nowMs() + 60_000,
      limits: [{ text: '{"path":[{"secret/data/a":{"capabilities":["read","recover"]}}]}', entityId: bot }],
    });
  });

  it('gives it the rights of a person, below a ceiling of its own', async () => {
    const { enter, ann, bot } = await world({ no_default_policy: true });
    expect(await enter({ sub: 'ann-id', act: { sub: 'bot-id' } })).toMatchObject({
      entityId: ann,
      policies: [],
      limits: [{ policies: ['bots', 'default'], entityId: bot }, { entityId: ann }],
    });
  });

  it.each([
    ['of a person alone', { sub: 'ann-id' }, 'is not registered as an agent'],
    ['of nobody who is known', { sub: 'cat-id' }, "no entity has an alias for the token's subject"],
    ['of an unknown actor', { sub: 'ann-id', act: { sub: 'x' } }, "no entity has an alias for the token's actor"],
    ['of an actor without a name', { sub: 'bot-id', act: {} }, "no entity has an alias for the token's actor"],
    ['of an actor that is nothing', { sub: 'bot-id', act: null }, "no entity has an alias for the token's actor"],
    ['that does not say what it is for', { sub: 'bot-id', authorization_details: undefined }, 'authorization_details'],
    ['that says it in another way', { sub: 'bot-id', authorization_details: 'all' }, 'authorization_details'],
  ])('is refused %s', async (_, claims, text) => {
    const { enter } = await world();
    expect(await enter(claims)).toEqual([403, expect.stringContaining(text)]);
  });

  it.each([
    ['of another issuer', { iss: 'https://other.example.com' }],
    ['that has ended', { exp: 1 }],
    ['without an end', { exp: undefined }],
    ['for somebody else', { aud: 'other' }],
  ])('is none %s', async (_, claims) => {
    const { enter } = await world({ audiences: 'coffer' });
    expect(await enter({ sub: 'bot-id', aud: 'coffer' })).toMatchObject({ type: 'batch' });
    expect(await enter({ sub: 'bot-id', aud: 'coffer', ...claims })).toBeUndefined();
  });

  it('is not judged while its issuer is away, and the answer says so', async () => {
    const { enter, set } = await world();
    await set({ use_jwks: true, jwks_uri: 'http://127.0.0.1:1/jwks' });
    expect(await enter({ sub: 'bot-id' })).toEqual([500, `failed to fetch the signing keys of issuer ${ISSUER}`]);
  });

  it('is none by another key, or of other letters', async () => {
    const { token, entryOf } = await world();
    expect(await entryOf(await token({ sub: 'bot-id' }, other.privateKey))).toBeUndefined();
    for (const text of ['eyJ', 'eyJ.eyJ.x', 'eyJ.bnVsbA.x', 'eyJ.e30.x']) expect(await entryOf(text)).toBeUndefined();
  });

  it('is checked in its turn while another address fills the line with forged ones', async () => {
    const second = { key_id: 'l', pem: other.publicKey.export({ type: 'spki', format: 'pem' }) };
    const { token, entryOf } = await world({ public_keys: [...profile.public_keys, second] });
    const forged = await token({ sub: 'bot-id' }, generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey, {});
    const good = await token({ sub: 'bot-id' }, privateKey, {});
    const flood = Array.from({ length: 1100 }, () => entryOf(forged, '10.0.0.66'));
    expect(await entryOf(good)).toMatchObject({ type: 'batch' });
    expect(await Promise.all(flood)).toContainEqual([503, expect.stringContaining('too many signature verifications')]);
  });

  it('ends with the agent, its entity, the trust in its issuer, and at once', async () => {
    for (const [path, data] of [
      ['entity/name/bot', { disabled: true }],
      ['agent-registry/registration/display-name/bot', undefined],
      ['', { enabled: false }],
    ] as const) {
      const { enter, ask, set } = await world();
      expect(await enter({ sub: 'bot-id' })).toMatchObject({ type: 'batch' });
      if (path === '') await set(data);
      else await ask(data ? 'update' : 'delete', path, data ?? {});
      const after = await enter({ sub: 'bot-id' });
      expect(after === undefined || Array.isArray(after)).toBe(true);
    }
  });

  it('stays good where its entity is merged into another one', async () => {
    const { enter, make, tell, bot, agentId } = await world();
    const [to, agent] = [await make('entity'), await make('entity')];
    await make('agent-registry/register', { display_name: 'Other', entity_id: agent });
    const merge = (into: string) => tell('update', 'entity/merge', { to_entity_id: into, from_entity_ids: bot });
    expect(await merge(agent)).toEqual([400, expect.stringContaining('both entities are agents')]);
    expect(await merge(to)).toBeUndefined();
    expect(await enter({ sub: 'bot-id' })).toMatchObject({ entityId: to, metadata: { agent_id: agentId } });
    expect(await tell('read', `agent-registry/registration/entity-id/${to}`)).toMatchObject({ entity_id: to });
  });

  it('need not say what it is for, if an operator says so', async () => {
    const claims = { sub: 'bot-id', authorization_details: undefined };
    const byAgent = await world({}, { optional_authorization_details: true });
    expect(await byAgent.enter(claims)).toMatchObject({ limits: [] });
    const byProfile = await world({ optional_authorization_details: true });
    expect(await byProfile.enter(claims)).toMatchObject({ limits: [] });
  });
});

it.each([null, 0])('takes no token whose end is %s', async (exp) => {
  const { enter, clock } = await world();
  expect(await enter({ sub: 'bot-id', exp, iat: clock.nowMs() / 1000 })).toBeUndefined();
});

it('tells strangers nothing of the address where the keys of an issuer are', async () => {
  const { enter } = await world({ use_jwks: true, public_keys: undefined, jwks_uri: 'http://127.0.0.1:1/inner' });
  expect(await enter({ sub: 'x' })).toEqual([500, `failed to fetch the signing keys of issuer ${ISSUER}`]);
});

describe('registrations', () => {
  it('are found by id, name and entity, and by nothing else once they changed', async () => {
    const { ask, tell, agentId, bot, ann } = await world();
    const at = (way: string) => tell('read', `agent-registry/registration/${way}`);
    const shown = { id: agentId, display_name: 'Bot', ceiling_policies: ['bots', 'default'] };
    for (const way of [`id/${agentId}`, 'display-name/BOT', `entity-id/${bot}`])
      expect(await at(way)).toMatchObject(shown);
    await ask('update', `agent-registry/registration/id/${agentId}`, { display_name: 'Robot', entity_id: ann });
    expect(await at('display-name/robot')).toMatchObject({ entity_id: ann });
    expect([await at('display-name/bot'), await at(`entity-id/${bot}`)]).toEqual([undefined, undefined]);
    await ask('update', 'agent-registry/registration/display-name/ROBOT', { owner: 'ops' });
    expect(await at(`id/${agentId}`)).toMatchObject({ display_name: 'Robot', owner: 'ops' });
  });

  it.each(['id', 'display-name'])('come in pages by %s', async (way) => {
    const { tell, make, ask } = await world();
    for (const name of ['d', 'a', 'c'])
      await ask('update', 'agent-registry/register', { display_name: name, entity_id: await make('entity') });
    const list = async (page: object) =>
      ((await tell('list', `agent-registry/registration/${way}`, { ...page })) as { readonly keys: string[] }).keys;
    const all = await list({});
    expect(all).toEqual([...all].sort());
    expect(all).toHaveLength(4);
    expect(await list({ after: all[0], limit: 2 })).toEqual(all.slice(1, 3));
  });

  it.each([
    [{ display_name: 'bot' }, 'already exists'],
    [{ display_name: 'x', entity_id: 'BOT' }, 'already registered as another agent'],
    [{ display_name: 'x', entity_id: 'none' }, 'expected the ID of an entity'],
    [{}, 'display_name'],
    [{ id: 'none' }, 'agent "none" not found'],
    [{ display_name: 'x', ceiling_policies: 'root' }, 'cannot contain root'],
  ])('are refused: %j', async (data, text) => {
    const { tell, ann, bot } = await world();
    const sent = { entity_id: ann, ...data };
    if (sent.entity_id === 'BOT') sent.entity_id = bot;
    expect(await tell('update', 'agent-registry/register', sent)).toEqual([400, expect.stringContaining(text)]);
  });
});

describe('issuers whose tokens agents show', () => {
  it.each([
    [{ issuer_id: '' }, 'issuer_id'],
    [{ issuer_id: 'HTTPS://id.example.com//' }, 'already used by profile idp'],
    [{ jwks_uri: 'https://a' }, 'jwks_uri cannot be set'],
    [{ public_keys: [{ key_id: 'k', pem: 'x' }] }, 'not a PEM-encoded public key'],
    [{ public_keys: [null] }, 'key_id and pem'],
    [{ public_keys: [] }, 'public_keys is required'],
    [{ supported_algorithms: 'HS256' }, 'supported_algorithms'],
    [{ jwt_type: 'other' }, 'jwt_type'],
    [{ use_jwks: true, public_keys: undefined }, 'jwks_uri: expected a JWKS URL'],
  ])('are refused: %j', async (data, text) => {
    const { sys } = await world();
    const asked = sys.ask('update', 'config/oauth-resource-server/new', {
      ...profile,
      issuer_id: 'https://b',
      ...data,
    });
    expect(await outcomeOf(asked)).toEqual([400, expect.stringContaining(text)]);
  });

  it('take their users along', async () => {
    const { sys, clock, tell, ann } = await world();
    await sys.ask('delete', 'config/oauth-resource-server/idp');
    await clock.advance(1000);
    expect(await tell('read', `entity/id/${ann}`)).toMatchObject({ aliases: [] });
  });
});
