/** How the transit engine is asked about each kind of Wycheproof's vectors. */
import { createHash, createSecretKey } from 'node:crypto';
import { sealWith } from '../../libs/plugins/secrets/transit/dist/encryption/aead.js';
import { wrapKey } from '../../libs/plugins/secrets/transit/dist/import-export/key-wrap.js';
import { der } from '../../libs/base/kernel/dist/index.js';
import { RequestError } from '../../libs/sdk/sdk/dist/index.js';

const hex = (text) => Buffer.from(text, 'hex');
const base64 = (text) => hex(text).toString('base64');

/** `SHA-256` is `sha2-256`, and `SHA3-256` is `sha3-256`. */
const hashName = (name) => (name.startsWith('SHA3-') ? name.toLowerCase() : name.replace('SHA-', 'sha2-'));

let made = 0;
const newName = () => `key-${(made += 1)}`;

/** Refused items of a batch say why in `error`. */
const ask = async (engine, path, sent) => (await engine.update(path, sent)).data.batch_results;

/** `ml-dsa-65` is a type and its parameter set. */
function typeOf(name) {
  const [, type, parameter_set] = /^(ml-[a-z]+)-(\d+)$/.exec(name) ?? [];
  return type ? { type, parameter_set } : { type: name };
}

/** What a key is good for that the engine refuses: none of its cases. */
async function unlessRefused(cases, work) {
  try {
    return await work();
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    return cases.map(() => false);
  }
}

async function importPublic(engine, type, pem) {
  const name = newName();
  await engine.update(`keys/${name}/import`, { ...typeOf(type), public_key: pem });
  return name;
}

async function importPrivate(engine, type, pkcs8) {
  const name = newName();
  const { public_key: pem } = (await engine.read('wrapping_key')).data;
  const wrappingKey = pem.replaceAll(/-----[^-]+-----|\n/g, '');
  const ciphertext = wrapKey(wrappingKey, 'sha256', pkcs8).toString('base64');
  await engine.update(`keys/${name}/import`, { type, ciphertext });
  return name;
}

/** A key whose bytes are known, by way of a backup: to wrap and open hundreds of them takes long. */
async function restoreSecret(engine, type, bytes) {
  const name = newName();
  await engine.update(`keys/${name}`, { ...typeOf(type), exportable: true, allow_plaintext_backup: true });
  const { backup } = (await engine.read(`backup/${name}`)).data;
  const content = JSON.parse(Buffer.from(backup, 'base64').toString());
  for (const version of [content.policy.keys['1'], ...content.archived_keys.keys]) Object.assign(version, bytes);
  const changed = Buffer.from(JSON.stringify(content)).toString('base64');
  await engine.update(`restore/${name}`, { backup: changed, force: true });
  return name;
}

const HASHES = { 'sha2-224': 'sha224', 'sha2-256': 'sha256', 'sha2-384': 'sha384', 'sha2-512': 'sha512' };

/**
 * Whether the engine takes signatures of texts. With `isHashedToo` it also judges those of their hashes, which it does by
 * other means: both ways have to agree.
 */
async function judgeSignatures(engine, name, cases, options, { form = 'base64', isHashedToo = false } = {}) {
  const { hash_algorithm: hash } = options;
  const judge = async (prehashed) => {
    const batch = cases.map(({ msg, sig }) => ({
      input: prehashed
        ? createHash(HASHES[hash] ?? hash)
            .update(hex(msg))
            .digest('base64')
        : base64(msg),
      signature: `vault:v1:${hex(sig).toString(form)}`,
    }));
    const results = await ask(engine, `verify/${name}`, { ...options, prehashed, batch_input: batch });
    return results.map(({ valid }) => valid);
  };
  const ofTexts = await judge(false);
  if (!isHashedToo) return ofTexts;
  const ofHashes = await judge(true);
  return ofTexts.map((valid, index) => (valid === ofHashes[index] ? valid : 'one way alone'));
}

const CURVES = { secp256r1: 'ecdsa-p256', secp384r1: 'ecdsa-p384', secp521r1: 'ecdsa-p521' };

const ecdsa = (marshaling, form) => ({
  accepted: async (engine, { publicKey, publicKeyPem, sha }, cases) => {
    const name = await importPublic(engine, CURVES[publicKey.curve], publicKeyPem);
    const options = { hash_algorithm: hashName(sha), marshaling_algorithm: marshaling };
    // Hashes of one kind are enough every day: a library judges them, which takes ten times as long.
    const isHashedToo =
      Boolean(process.env.COFFER_WYCHEPROOF) || (publicKey.curve === 'secp256r1' && sha === 'SHA-256');
    return judgeSignatures(engine, name, cases, options, { form, isHashedToo });
  },
});

/** The last numbers of OIDs (RFC 9881, RFC 9935). */
const LATTICES = {
  'ML-DSA-44': '3.17',
  'ML-DSA-65': '3.18',
  'ML-DSA-87': '3.19',
  'ML-KEM-512': '4.1',
  'ML-KEM-768': '4.2',
  'ML-KEM-1024': '4.3',
};
const algorithmOf = (name) => der.sequence(der.objectId(`2.16.840.1.101.3.4.${LATTICES[name]}`));
/** PKCS #8 in base64. */
const fromSeed = (name, seed) =>
  der.sequence(der.integer(0), algorithmOf(name), der.octets(der.implicit(0, hex(seed)))).toString('base64');

const rsaType = ({ keySize }) => `rsa-${keySize}`;

/** A kind by which a public key judges signatures. */
const rsaSignatures = (optionsOf) => ({
  accepted: async (engine, group, cases) => {
    const name = await importPublic(engine, rsaType(group), group.publicKeyPem);
    const options = { hash_algorithm: hashName(group.sha), ...optionsOf(group) };
    return judgeSignatures(engine, name, cases, options, { isHashedToo: true });
  },
});

/**
 * For each type of a group: `accepted` tells for each of its cases whether the engine took it for good. Groups and cases
 * that `fits` and `fitsCase` leave out are about what the engine does not do.
 */
export const KINDS = {
  AeadTest: {
    fits: ({ ivSize, tagSize, keySize }, algorithm) =>
      ivSize === (algorithm.startsWith('XCHACHA') ? 192 : 96) && tagSize === 128 && keySize !== 192,
    accepted: async (engine, { keySize }, cases, algorithm) => {
      const type = algorithm === 'AES-GCM' ? `aes${keySize}-gcm96` : algorithm.toLowerCase();
      const accepted = [];
      for (const { key, iv, aad, ct, tag, msg } of cases) {
        const name = await restoreSecret(engine, type, { key: base64(key) });
        const sent = { ciphertext: `vault:v1:${base64(iv + ct + tag)}`, associated_data: base64(aad) };
        const [{ plaintext, error }] = await ask(engine, `decrypt/${name}`, { batch_input: [sent] });
        accepted.push(error === undefined && plaintext === base64(msg));
      }
      return accepted;
    },
  },
  MacTest: {
    // The others are about tags that were cut off.
    fits: ({ tagSize }, algorithm) => algorithm.endsWith(String(tagSize)),
    accepted: async (engine, _, cases, algorithm) => {
      const hash = algorithm.replace(/^HMACSHA(3-)?/, (__, three) => (three ? 'sha3-' : 'sha2-'));
      const accepted = [];
      for (const { key, msg, tag } of cases) {
        const name = await restoreSecret(engine, 'aes256-gcm96', { hmac_key: base64(key) });
        const sent = { input: base64(msg), hmac: `vault:v1:${base64(tag)}` };
        const [{ valid }] = await ask(engine, `verify/${name}/${hash}`, { batch_input: [sent] });
        accepted.push(valid);
      }
      return accepted;
    },
  },
  EcdsaVerify: ecdsa('asn1', 'base64'),
  EcdsaP1363Verify: ecdsa('jws', 'base64url'),
  EddsaVerify: {
    accepted: async (engine, { publicKeyPem }, cases) =>
      judgeSignatures(engine, await importPublic(engine, 'ed25519', publicKeyPem), cases, {}),
  },
  RsassaPkcs1Verify: rsaSignatures(() => ({ signature_algorithm: 'pkcs1v15' })),
  RsassaPssVerify: rsaSignatures(({ sLen }) => ({ salt_length: String(sLen) })),
  RsassaPkcs1Generate: {
    fits: ({ sha }) => /^SHA(3)?-(224|256|384|512)$/.test(sha),
    accepted: async (engine, group, cases) => {
      const name = await importPrivate(engine, rsaType(group), hex(group.privateKeyPkcs8));
      const options = { hash_algorithm: hashName(group.sha), signature_algorithm: 'pkcs1v15' };
      const batch = cases.map(({ msg }) => ({ input: base64(msg) }));
      const made = await ask(engine, `sign/${name}`, { ...options, batch_input: batch });
      return made.map(({ signature }, index) => signature === `vault:v1:${base64(cases[index].sig)}`);
    },
  },
  RsaesOaepDecrypt: {
    fitsCase: ({ label }) => label === '',
    accepted: async (engine, group, cases) => {
      const name = await importPrivate(engine, rsaType(group), hex(group.privateKeyPkcs8));
      const batch = cases.map(({ ct }) => ({ ciphertext: `vault:v1:${base64(ct)}` }));
      const opened = await ask(engine, `decrypt/${name}`, { batch_input: batch });
      return opened.map(({ plaintext, error }, index) => error === undefined && plaintext === base64(cases[index].msg));
    },
  },
  MlDsaVerify: {
    // The engine signs without a context.
    fitsCase: ({ ctx }) => ctx === undefined,
    accepted: (engine, { publicKeyDer }, cases, algorithm) =>
      unlessRefused(cases, async () => {
        const pem = `-----BEGIN PUBLIC KEY-----\n${base64(publicKeyDer ?? '')}\n-----END PUBLIC KEY-----`;
        const name = await importPublic(engine, algorithm.toLowerCase(), pem);
        return judgeSignatures(engine, name, cases, {});
      }),
  },
  MlDsaSign: {
    fitsCase: ({ ctx, msg }) => ctx === undefined && msg !== undefined,
    // Each signature here is another one: what the same key has signed elsewhere is judged.
    accepted: (engine, { privateSeed }, cases, algorithm) =>
      unlessRefused(cases, async () => {
        const key = fromSeed(algorithm, privateSeed);
        const name = await restoreSecret(engine, algorithm.toLowerCase(), { key });
        return judgeSignatures(engine, name, cases, {});
      }),
  },
  MLKEMTest: {
    accepted: async (engine, { parameterSet }, cases) => {
      const accepted = [];
      for (const { seed, c, K } of cases) {
        const judged = await unlessRefused([seed], async () => {
          const bytes = { key: fromSeed(parameterSet, seed) };
          const name = await restoreSecret(engine, parameterSet.toLowerCase(), bytes);
          // The engine opens it if it has found the same key.
          const key = K.length === 64 ? hex(K) : Buffer.alloc(32);
          const sealed = await sealWith(
            'aes-256-gcm',
            createSecretKey(key),
            Buffer.alloc(12),
            Buffer.from('x'),
            Buffer.alloc(0),
          );
          const ciphertext = `vault:v1:${Buffer.concat([hex(c), sealed]).toString('base64')}`;
          const [{ plaintext }] = await ask(engine, `decrypt/${name}`, { batch_input: [{ ciphertext }] });
          return [plaintext === Buffer.from('x').toString('base64')];
        });
        accepted.push(...judged);
      }
      return accepted;
    },
  },
  MLKEMEncapsTest: {
    accepted: async (engine, { parameterSet }, cases) => {
      const type = parameterSet.toLowerCase();
      const accepted = [];
      for (const { ek } of cases) {
        const spki = der.sequence(algorithmOf(parameterSet), der.bits(hex(ek))).toString('base64');
        const pem = `-----BEGIN PUBLIC KEY-----\n${spki}\n-----END PUBLIC KEY-----`;
        accepted.push(...(await unlessRefused([ek], async () => [Boolean(await importPublic(engine, type, pem))])));
      }
      return accepted;
    },
  },
};
