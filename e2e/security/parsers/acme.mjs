/** All that the ACME server parses, from a client that signs what it has damaged. */
import { createHash, createHmac, generateKeyPairSync, sign } from 'node:crypto';
import { eventually } from '../../harness/program.mjs';
import { damagedAndSigned, damagedBytes, damagedJson, damagedText, derOf } from './damage.mjs';

const encoded = (value) => (value === undefined ? '' : Buffer.from(JSON.stringify(value)).toString('base64url'));
const hashed = (text) => createHash('sha256').update(text).digest('base64url');
const same = (value) => value;
const HOST = { type: 'dns', value: 'a.example.com' };

function newKey() {
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const { crv, kty, x, y } = publicKey.export({ format: 'jwk' });
  return { privateKey, jwk: { crv, kty, x, y } };
}

function signedBy({ privateKey: key }, header, payload) {
  const content = { protected: encoded(header), payload: encoded(payload) };
  const signature = sign('sha256', Buffer.from(Object.values(content).join('.')), { key, dsaEncoding: 'ieee-p1363' });
  return { ...content, signature: signature.toString('base64url') };
}

/** An account, with what sends its requests. */
async function openAccount({ ask, url }) {
  const base = `${url}/v1/acme-server/acme/`;
  const own = newKey();
  let kid;
  const send = async (place, payload, { header = same, message = same, by } = {}) => {
    const path = place.replace(base, '');
    const nonce = (await ask('HEAD', 'acme-server/acme/new-nonce')).headers['replay-nonce'];
    const signer = kid && !by ? { kid } : { jwk: (by ?? own).jwk };
    const whole = signedBy(by ?? own, header({ alg: 'ES256', nonce, url: base + path, ...signer }), payload);
    return ask('POST', `acme-server/acme/${path}`, message(whole));
  };
  kid = (await send('new-account', { termsOfServiceAgreed: true })).headers.location;
  return { base, send, kid, jwk: own.jwk };
}

/** @returns where to finalize an order whose name is proven */
async function readyOrder({ send, jwk }, nameServer) {
  const { body, headers } = await send('new-order', { identifiers: [HOST] });
  const { challenges } = (await send(body.authorizations[0])).body;
  const { token, url } = challenges.find(({ type }) => type === 'dns-01');
  nameServer.texts.set(`_acme-challenge.${HOST.value}`, [hashed(`${token}.${hashed(JSON.stringify(jwk))}`)]);
  await send(url, {});
  await eventually('the order is ready', async () => (await send(headers.location)).body.status === 'ready');
  return body.finalize;
}

/** @param {import('./asker.mjs').Asker} asker */
export async function acmeTargets(asker, random, samples, nameServer) {
  const { ask, must, mount, url } = asker;
  await mount('acme-server', 'pki');
  await must('POST', 'acme-server/config/ca', { pem_bundle: samples.authority + samples.keyPem });
  await must('POST', 'acme-server/config/cluster', { path: `${url}/v1/acme-server` });
  await must('POST', 'acme-server/config/acme', { enabled: true, dns_resolver: nameServer.address });
  const account = await openAccount(asker);
  const { base, send, kid, jwk } = account;
  const json = (value) => damagedJson(random, value);
  const signed = (pem) => damagedAndSigned(random, derOf(pem), samples.key).toString('base64url');
  const { id, key } = (await must('POST', 'acme-server/acme/new-eab')).data;
  const binding = (by) => {
    const parts = [json({ alg: 'HS256', kid: id, url: `${base}new-account` }), by.jwk].map(encoded);
    const signature = createHmac('sha256', Buffer.from(key, 'base64url')).update(parts.join('.')).digest('base64url');
    return { protected: parts[0], payload: parts[1], signature };
  };
  const contact = ['mailto:a@example.com'];
  const identifiers = [HOST, { type: 'dns', value: '*.example.com' }, { type: 'ip', value: '192.0.2.1' }];
  let finalize;
  return {
    'ACME message': () =>
      send(
        kid,
        {},
        { message: (all) => (random.chance(500) ? json(all) : damagedBytes(random, Buffer.from(JSON.stringify(all)))) },
      ),
    'ACME header': () => send(kid, {}, { header: json }),
    'ACME account key': () => {
      const { publicKey } = random.pick(samples.pairs.slice(0, 3));
      const header = (usual) => ({ ...usual, jwk: json(publicKey.export({ format: 'jwk' })) });
      return send('new-account', { onlyReturnExisting: true }, { by: newKey(), header });
    },
    'ACME account': () => send(kid, json({ contact, status: 'valid' })),
    'ACME binding': () => {
      const by = newKey();
      const externalAccountBinding = binding(by);
      const wish = { contact, termsOfServiceAgreed: true, externalAccountBinding };
      return send('new-account', random.chance(500) ? json(wish) : wish, { by });
    },
    'ACME key change': () => {
      const next = newKey();
      const header = { alg: 'ES256', jwk: next.jwk, url: `${base}key-change` };
      // With another old key, so that the account keeps its own.
      const parts = json([header, { account: kid, oldKey: { ...jwk, x: next.jwk.x } }]);
      return send('key-change', signedBy(next, parts?.[0], parts?.[1]));
    },
    'ACME order': () => send('new-order', json({ identifiers, ...(random.chance(200) && { replaces: 'AQID.BAUG' }) })),
    'ACME request': async () => {
      finalize ??= await readyOrder(account, nameServer);
      const answer = await send(finalize, { csr: signed(samples.hostRequest) });
      if (answer.isTaken) finalize = undefined;
    },
    'ACME revocation': () => send('revoke-cert', { certificate: signed(samples.leaf), reason: 0 }),
    'ACME renewal': () =>
      ask(
        'GET',
        `acme-server/acme/renewal-info/${encodeURIComponent(damagedText(random, 'AQID.BAUG').toWellFormed())}`,
      ),
  };
}
