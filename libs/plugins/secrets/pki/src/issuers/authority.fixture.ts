import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ManualClock, openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { pemBlocks, readRevocationList } from '@coffer/x509';
import { PkiEngine } from '../pki.engine.ts';
import { serialTextOf } from '../pki.ts';

export const EC = { key_type: 'ec' };

type Data = Readonly<Record<string, unknown>>;

const openssl = (...args: readonly string[]): string =>
  execFileSync('openssl', args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] });

/** A request in PEM by a new key. @param extensions as OpenSSL's `-addext` takes them */
export function csrOf(subject: string, ...extensions: readonly string[]): string {
  const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', '/dev/null'];
  return openssl('req', '-new', ...key, '-subj', subject, ...extensions.flatMap((one) => ['-addext', one]));
}

/** A mount with the root `top`, whose key is known, and the role `any`. */
export class TestAuthority {
  readonly engine: OpenEngine;
  root: Readonly<Record<string, string>> = {};

  private constructor(engine: OpenEngine) {
    this.engine = engine;
  }

  static async open(): Promise<TestAuthority> {
    // OpenSSL judges by the time of the machine.
    const clock = new ManualClock(Date.now());
    const made = new TestAuthority(await openEngine(new PkiEngine(), { clock }));
    made.root = await made.ask('root/generate/exported', { common_name: 'Top', issuer_name: 'top', ...EC });
    await made.ask('roles/any', { allow_any_name: true, ttl: '1h', ...EC });
    return made;
  }

  async ask(path: string, sent: Data = {}): Promise<Record<string, string>> {
    return ((await this.engine.update(path, sent))?.data ?? {}) as Record<string, string>;
  }

  /** Lets time pass, and what is due be done. */
  async wait(ms: number): Promise<void> {
    await this.engine.clock.advance(ms);
    await this.engine.idle();
  }

  /** @param path of a list in DER */
  async list(path = 'crl'): Promise<ReturnType<typeof readRevocationList>> {
    return readRevocationList((await this.engine.read(path))?.raw?.body as Uint8Array);
  }

  /** The numbers in a list, as clients write them. */
  async listed(path?: string): Promise<readonly string[]> {
    return (await this.list(path)).serialNumbers.map((serialNumber) => serialTextOf({ serialNumber }));
  }

  /** What OpenSSL makes of the OCSP answer about a certificate of the root: `good`, `revoked` or `unknown`. */
  async status(certificate = ''): Promise<string | undefined> {
    const folder = mkdtempSync(join(tmpdir(), 'coffer-ocsp-'));
    const [root, leaf, question, answer] = [join(folder, 'r'), join(folder, 'l'), join(folder, 'q'), join(folder, 'a')];
    try {
      writeFileSync(root, this.root.certificate ?? '');
      writeFileSync(leaf, certificate);
      const about = ['ocsp', '-no_nonce', '-issuer', root, '-cert', leaf];
      openssl(...about, '-reqout', question);
      const said = await this.engine.update('ocsp', {}, { rawBody: readFileSync(question) });
      writeFileSync(answer, said?.raw?.body as Uint8Array);
      return /: (good|revoked|unknown)/.exec(openssl(...about, '-respin', answer, '-CAfile', root))?.[1];
    } finally {
      rmSync(folder, { recursive: true });
    }
  }
}

export const derOf = (pem = ''): Buffer => Buffer.from(pemBlocks(pem, 'CERTIFICATE')[0] ?? []);
