import { execFileSync } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describeEngine, openEngine } from '@coffer/testing';
import type { EntityView } from '@coffer/sdk';
import type { OpenEngine } from '@coffer/testing';
import { readPrivateKey } from './private-key.ts';
import { SshEngine } from './ssh.engine.ts';

const ALLOWING = { key_type: 'ca', allow_user_certificates: true, allowed_users: '*', default_user: 'plain' };

/** Hundreds of keys are made below, and long ones take a second each. */
class QuickSshEngine extends SshEngine {
  protected override readonly rsaBits = 1024;
}

describeEngine('ssh', new QuickSshEngine(), {
  preparedOnce: true,
  prepare: async (engine) => {
    await engine.update('issuers/import/plain', { key_type: 'ed25519' });
    await engine.update('roles/plain', ALLOWING);
  },
  // These need a role of the other type, a new name, an address, a key, or a password.
  unanswered: [
    'creds/:role',
    'import/issuer/:issuer_id',
    'issuers/import/:issuer_name?',
    'lookup',
    'sign/:role',
    'verify',
  ],
});

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'ssh-'));
});
afterEach(() => {
  rmSync(folder, { recursive: true });
});

/** A new key, as users make them. @returns the line of its public half, and the file of the other */
function keygen(...options: readonly string[]): { readonly line: string; readonly pem: string } {
  const file = join(folder, `key-${String(Math.random())}`);
  execFileSync('ssh-keygen', ['-q', '-N', '', '-C', 'ann', '-f', file, ...options]);
  return { line: readFileSync(`${file}.pub`, 'utf8'), pem: readFileSync(file, 'utf8') };
}

/** What OpenSSH makes of a certificate; it checks the signature first. */
function shown(certificate: unknown): string {
  const file = join(folder, 'shown-cert.pub');
  writeFileSync(file, String(certificate));
  return execFileSync('ssh-keygen', ['-L', '-f', file], { encoding: 'utf8' });
}

async function world(role: Readonly<Record<string, unknown>> = {}): Promise<OpenEngine> {
  const engine = await openEngine(new SshEngine(), { conflicts: true });
  await engine.update('config/ca', { key_type: 'ed25519' });
  await engine.update('roles/r', { ...ALLOWING, ...role });
  return engine;
}

const entityWith = (metadata: Readonly<Record<string, string>>): EntityView => ({
  id: 'e',
  name: 'ann',
  metadata,
  aliases: [],
  groups: [],
  policies: [],
});

const KEYS = ['-t ed25519', '-t rsa -b 2048', '-t ecdsa -b 256', '-t ecdsa -b 384', '-t ecdsa -b 521'];

describe('ssh certificates', () => {
  it.each(KEYS)('of a key, by an issuer of the same kind that was brought along: %s', async (kind) => {
    const options = kind.split(' ');
    const engine = await world();
    const issuer = keygen(...options);
    await engine.delete('config/ca');
    await engine.update('config/ca', { public_key: issuer.line, private_key: issuer.pem });
    expect((await engine.read('public_key'))?.raw?.body).toBe(issuer.line);
    const { line } = keygen(...options);
    const sent = { public_key: line, valid_principals: 'bob,ann', extensions: { 'permit-pty': '' } };
    await engine.update('roles/r', { ...ALLOWING, allowed_extensions: '*' });
    const answer = await engine.update('sign/r', {
      ...sent,
      critical_options: { 'source-address': '10.0.0.0/8', 'force-command': 'id' },
    });
    const text = shown(answer?.data?.signed_key);
    expect(text).toMatch(/Type: \S+-cert-v01@openssh.com user certificate/);
    expect(text).toMatch(/Principals: \s+ann\s+bob\n/);
    expect(text).toMatch(/Critical Options: \s+force-command id\s+source-address 10.0.0.0\/8\n/);
    expect(text).toMatch(/Extensions: \s+permit-pty\n/);
  });

  describe('of a role with default critical options', () => {
    const default_critical_options = { 'force-command': 'backup', 'verify-required': '' };
    async function optionsOf(allowed: string, critical_options: object): Promise<string | undefined> {
      const engine = await world({ default_critical_options, allowed_critical_options: allowed });
      const answer = await engine.update('sign/r', { public_key: keygen('-t', 'ed25519').line, critical_options });
      return /Critical Options:([^]*)Extensions/
        .exec(shown(answer?.data?.signed_key))?.[1]
        ?.replace(/\s+/g, ' ')
        .trim();
    }

    it.each(['', 'source-address'])('keep them beside the requested ones, where %j is allowed', async (allowed) => {
      const options = await optionsOf(allowed, { 'source-address': '10.0.0.0/8', 'force-command': 'backup' });
      expect(options).toBe('force-command backup source-address 10.0.0.0/8 verify-required');
    });

    it.each([
      ['', 'sh'],
      ['', ''],
      ['source-address', 'sh'],
    ])('have no other value where %j is allowed: %j', async (allowed, command) => {
      const signed = optionsOf(allowed, { 'force-command': command });
      await expect(signed).rejects.toThrow(/^critical_options: .*"force-command".*allowed_critical_options/);
    });

    it('have another value for an option that the role names', async () => {
      expect(await optionsOf('force-command', { 'force-command': 'id' })).toBe('force-command id verify-required');
    });
  });

  it('have another value for a templated extension only if the role names it', async () => {
    const login = 'login@github.com';
    const role = {
      default_extensions: { [login]: '{{identity.entity.metadata.login}}' },
      default_extensions_template: true,
    };
    const caller = { entity: () => entityWith({ login: 'ann' }) };
    const sign = async (allowed_extensions: string, extensions: object) => {
      const engine = await world({ ...role, allowed_extensions });
      const answer = await engine.update(
        'sign/r',
        { public_key: keygen('-t', 'ed25519').line, extensions },
        { caller },
      );
      return shown(answer?.data?.signed_key);
    };
    await expect(sign('*', { [login]: 'bob' })).rejects.toThrow(/^extensions: .*login@github.com.*allowed_extensions/);
    expect(await sign('*', { [login]: 'ann', 'permit-pty': '' })).toContain(Buffer.from('ann').toString('hex'));
    expect(await sign(login, { [login]: 'bob' })).toContain(Buffer.from('bob').toString('hex'));
  });

  it('are refused by OpenSSH if a byte is changed', async () => {
    const engine = await world();
    const answer = await engine.update('sign/r', { public_key: keygen('-t', 'ed25519').line });
    const [name = '', encoded = ''] = String(answer?.data?.signed_key).split(' ');
    const bytes = Buffer.from(encoded, 'base64');
    bytes.writeUInt8(bytes.readUInt8(100) ^ 1, 100);
    expect(() => shown(`${name} ${bytes.toString('base64')}\n`)).toThrow();
  });

  it.each([
    ['rsa', 2048],
    ['ec', 521],
    ['ed25519', 0],
  ])('come with a new key that OpenSSH reads: %s', async (type, bits) => {
    const engine = await world();
    const data = (await engine.update('issue/r', { key_type: type, key_bits: bits }))?.data ?? {};
    const file = join(folder, 'issued');
    writeFileSync(file, String(data.private_key), { mode: 0o600 });
    const own = execFileSync('ssh-keygen', ['-y', '-f', file], { encoding: 'utf8' });
    writeFileSync(`${file}.pub`, own);
    const print = execFileSync('ssh-keygen', ['-l', '-f', `${file}.pub`], { encoding: 'utf8' }).split(' ')[1];
    expect(shown(data.signed_key)).toContain(
      `Public key: ${type.toUpperCase().replace('EC', 'ECDSA')}-CERT ${String(print)}`,
    );
    expect(data.private_key_type).toBe(type);
  });

  it('name the users that a template allows, and no others', async () => {
    const engine = await world({ allowed_users: '{{identity.entity.metadata.login}}', allowed_users_template: true });
    const line = keygen('-t', 'ed25519').line;
    const sign = (valid_principals: string): Promise<unknown> =>
      engine.update('sign/r', { public_key: line, valid_principals });
    // A caller without an entity has no such value.
    for (const name of ['', 'ann', '{{identity.entity.metadata.login}}']) await expect(sign(name)).rejects.toThrow();
  });

  it('have no name that a template makes without end', async () => {
    const engine = await world({ key_id_format: '{{public_key_hash}}'.repeat(1600) });
    const sent = { public_key: keygen('-t', 'ed25519').line, valid_principals: 'ann' };
    await expect(engine.update('sign/r', sent)).rejects.toThrow('expected at most 100000 characters');
  });

  it('are for hosts of the domains that the role names', async () => {
    const role = { allow_host_certificates: true, allowed_domains: 'example.com', allow_subdomains: true };
    const engine = await world(role);
    const line = keygen('-t', 'ed25519').line;
    const sign = (name: unknown): Promise<unknown> =>
      engine.update('sign/r', { public_key: line, cert_type: 'host', valid_principals: name });
    await sign('a.example.com');
    await expect(sign(['evil.org,a.example.com'])).rejects.toThrow('expected one name in each item');
    for (const name of ['example.com', 'badexample.com', 'a.example.com.evil.org', 'a.example.com,evil.org'])
      await expect(sign(name)).rejects.toThrow('is not a valid value for valid_principals');
  });

  it.each([' root', '\ufeffroot'])('are not for root where the identity says %j', async (login) => {
    const engine = await world({ allowed_users: '{{identity.entity.metadata.login}}', allowed_users_template: true });
    const sent = { public_key: keygen('-t', 'ed25519').line, valid_principals: 'root' };
    const caller = { entity: () => entityWith({ login }) };
    await expect(engine.update('sign/r', sent, { caller })).rejects.toThrow('not configured');
  });

  it.each([
    [' root', ['ubuntu']],
    ['ann', ['ann', 'ubuntu']],
  ])('are, where the identity says %j, for the default users %j', async (login, users) => {
    const engine = await world({
      default_user: 'ubuntu ,{{identity.entity.metadata.login}}',
      default_user_template: true,
    });
    const caller = { entity: () => entityWith({ login }) };
    const answer = await engine.update('sign/r', { public_key: keygen('-t', 'ed25519').line }, { caller });
    expect(/Principals:([^]*)Critical/.exec(shown(answer?.data?.signed_key))?.[1]?.trim().split(/\s+/)).toEqual(users);
  });

  it.each([' ann', ','])('are not for every user where the default user is %j', async (login) => {
    const role = { default_user: '{{identity.entity.metadata.login}}', default_user_template: true };
    const engine = await world({ ...role, allow_empty_principals: true });
    const caller = { entity: () => entityWith({ login }) };
    const signed = engine.update('sign/r', { public_key: keygen('-t', 'ed25519').line }, { caller });
    await expect(signed).rejects.toThrow('default_user of the role has no usable value');
  });

  it('are for no host that a value of the identity has for a pattern', async () => {
    const domain = '{{identity.entity.metadata.host}}';
    const role = { allow_host_certificates: true, allowed_domains: domain, allowed_domains_template: true };
    const sign = async (host: string): Promise<unknown> => {
      const engine = await world({ ...role, allow_bare_domains: true });
      const sent = { public_key: keygen('-t', 'ed25519').line, cert_type: 'host', valid_principals: host };
      return engine.update('sign/r', sent, { caller: { entity: () => entityWith({ host }) } });
    };
    await sign('a.example.com');
    for (const host of ['*', '*.com', '?????????????']) await expect(sign(host)).rejects.toThrow('not configured');
  });

  it('are for keys of the kinds and lengths that the role names', async () => {
    const engine = await world({ allowed_user_key_lengths: { rsa: [3072], ec: '256,384' } });
    const sign = (...options: readonly string[]): Promise<unknown> =>
      engine.update('sign/r', { public_key: keygen(...options).line });
    await sign('-t', 'rsa', '-b', '3072');
    await sign('-t', 'ecdsa', '-b', '384');
    await expect(sign('-t', 'rsa', '-b', '2048')).rejects.toThrow('key is of an invalid size: 2048');
    await expect(sign('-t', 'ecdsa', '-b', '521')).rejects.toThrow('key is of an invalid size: 521');
    await expect(sign('-t', 'ed25519')).rejects.toThrow('key of type ed25519 is not allowed');
    const issue = (key_type: string, key_bits: number) => engine.update('issue/r', { key_type, key_bits });
    await issue('ecdsa-sha2-nistp384', 0);
    await expect(issue('ecdsa-sha2-nistp521', 3072)).rejects.toThrow('provided key_bits value not in list');
    await expect(issue('rsa', 2048)).rejects.toThrow('provided key_bits value not in list');
  });

  it('refuse what is no key, whatever is wrong with it', async () => {
    const engine = await world();
    const good = Buffer.from(keygen('-t', 'ecdsa', '-b', '256').line.split(' ')[1] ?? '', 'base64');
    for (let at = 0; at < good.length; at++) {
      const short = good.subarray(0, at).toString('base64');
      await expect(engine.update('sign/r', { public_key: `x ${short}` })).rejects.toMatchObject({ status: 400 });
    }
    const offCurve = Buffer.from(good);
    offCurve.writeUInt8(offCurve.readUInt8(good.length - 1) ^ 1, good.length - 1);
    await expect(engine.update('sign/r', { public_key: offCurve.toString('base64') })).rejects.toThrow(
      'failed to parse public_key as SSH key: ssh: invalid key parameters',
    );
  });
});

describe('ssh issuers', () => {
  it('are on no curve that SSH lacks', async () => {
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'secp224r1' });
    const sent = {
      public_key: keygen('-t', 'ed25519').line,
      private_key: privateKey.export({ format: 'pem', type: 'pkcs8' }),
    };
    await expect((await openEngine(new SshEngine())).update('config/ca', sent)).rejects.toMatchObject({ status: 400 });
  });

  it('are not made of two halves that do not belong together, nor of a key with a passphrase', async () => {
    const engine = await openEngine(new SshEngine());
    const [one, other] = [keygen('-t', 'ed25519'), keygen('-t', 'ed25519')];
    await expect(engine.update('config/ca', { public_key: one.line, private_key: other.pem })).rejects.toThrow(
      'public_key does not belong to private_key',
    );
    const locked = keygen('-t', 'ed25519', '-N', 'secret');
    await expect(engine.update('config/ca', { public_key: locked.line, private_key: locked.pem })).rejects.toThrow(
      'passphrase protected',
    );
  });

  it('sign with their new key once they are replaced', async () => {
    const engine = await world();
    const signingCa = async () => {
      const signed = await engine.update('sign/r', { public_key: keygen('-t', 'ed25519').line });
      return /Signing CA: .*/.exec(shown(signed?.data?.signed_key))?.[0];
    };
    expect(await signingCa()).toContain('ED25519');
    await engine.delete('config/ca');
    await engine.update('config/ca', { key_type: 'ec' });
    expect(await signingCa()).toContain('ECDSA');
  });

  it('certify by their names; the default is another one', async () => {
    const engine = await world({ issuer_ref: 'second' });
    const sign = async (): Promise<unknown> =>
      (await engine.update('sign/r', { public_key: keygen('-t', 'ed25519').line }))?.data?.issuer_id;
    await expect(sign()).rejects.toThrow('unable to find issuer for reference: second');
    const second = (await engine.update('issuers/import/second', { key_type: 'ec' }))?.data?.issuer_id;
    expect(await sign()).toBe(second);
    expect((await engine.read('config/issuers'))?.data?.default).not.toBe(second);
    await expect(engine.update('issuers/import/second', { key_type: 'ec' })).rejects.toThrow('already in use');
  });
});

describe('ssh passwords', () => {
  it('name the address in the form that the host compares', async () => {
    const engine = await world();
    await engine.update('roles/o', { key_type: 'otp', default_user: 'ann', cidr_list: '10.0.0.0/8,::/0' });
    const named = async (ip: string): Promise<unknown> => (await engine.update('creds/o', { ip }))?.data?.ip;
    expect([await named('2001:DB8:0::1'), await named('::FFFF:10.2.0.1')]).toEqual(['2001:db8::1', '10.2.0.1']);
    await expect(named('fe80::1%eth0')).rejects.toThrow('Invalid IP');
  });

  it.each([99_999, -1])('store the port %d as Vault does, and warn', async (port) => {
    const engine = await world();
    await engine.update('roles/o', { key_type: 'otp', default_user: 'ann', port });
    expect(engine.warnings).toEqual(['port is outside 1 to 65535: no client can connect to it']);
    expect((await engine.ask('read', 'roles/o'))?.data?.port).toBe(port);
  });

  it('have no role with a block that is none, and that is the mistake of the client', async () => {
    const written = (await world()).update('roles/o', { key_type: 'otp', default_user: 'ann', cidr_list: 'x' });
    await expect(written).rejects.toMatchObject({ status: 400 });
  });

  it('are good once, of many who show one at the same time, and not after their lease', async () => {
    const engine = await world();
    await engine.update('roles/o', { key_type: 'otp', default_user: 'ann', cidr_list: '10.0.0.0/8' });
    const make = async (): Promise<unknown> => (await engine.update('creds/o', { ip: '10.1.2.3' }))?.data?.key;
    const otp = await make();
    const ends = await Promise.allSettled(Array.from({ length: 10 }, () => engine.update('verify', { otp })));
    expect(ends.filter(({ status }) => status === 'fulfilled')).toHaveLength(1);
    const answer = await engine.update('creds/o', { ip: '10.1.2.3' });
    expect(JSON.stringify([...(await engine.stored())])).not.toContain(String(answer?.data?.key));
    await engine.revoke(answer);
    await expect(engine.update('verify', { otp: answer?.data?.key })).rejects.toThrow('OTP not found');
  });
});

describe('readPrivateKey', () => {
  it('reads PEM of OpenSSL, too, and says what is none', () => {
    const { privateKey } = generateKeyPairSync('ed25519');
    const pem = privateKey.export({ format: 'pem', type: 'pkcs8' }).toString();
    expect(readPrivateKey(pem).equals(privateKey)).toBe(true);
    expect(() => readPrivateKey('words')).toThrow('ssh: no key found');
  });
});
