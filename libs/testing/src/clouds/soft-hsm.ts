import { execFileSync } from 'node:child_process';
import { generateKeyPairSync, randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** A token of Debian's `softhsm2`. Its library finds it where the variable `SOFTHSM2_CONF` is `settings`. */
export class SoftHsm {
  readonly library = '/usr/lib/softhsm/libsofthsm2.so';
  readonly label = 'coffer';
  readonly pin = 'canary-of-a-pin';
  readonly folder = mkdtempSync(join(tmpdir(), 'coffer-hsm-'));
  readonly settings = join(this.folder, 'softhsm2.conf');
  readonly slot: string;
  readonly #tokens = join(this.folder, 'tokens');

  constructor() {
    mkdirSync(this.#tokens);
    writeFileSync(this.settings, `directories.tokendir = ${this.#tokens}\nlog.level = ERROR\n`);
    const said = this.#run('--init-token', '--free', '--label', this.label, '--so-pin', 'officer');
    this.slot = /reassigned to slot (\d+)/.exec(said)?.[1] ?? '';
  }

  /** @param id in hex @param kind an AES key, or the bits of an RSA key */
  addKey(label: string, id: string, kind: 'aes' | number): void {
    const file = join(this.folder, 'key');
    const rsaKey = (modulusLength: number): string | Buffer =>
      generateKeyPairSync('rsa', { modulusLength }).privateKey.export({ format: 'pem', type: 'pkcs8' });
    // The tool reads an AES key as a line of text: a line end or a zero among its 32 bytes would cut it short.
    writeFileSync(file, kind === 'aes' ? randomBytes(24).toString('base64') : rsaKey(kind));
    const how = kind === 'aes' ? ['--aes'] : [];
    this.#run('--import', file, ...how, '--token', this.label, '--label', label, '--id', id);
  }

  unplug(): void {
    renameSync(this.#tokens, `${this.#tokens}.away`);
  }

  plugIn(): void {
    renameSync(`${this.#tokens}.away`, this.#tokens);
  }

  remove(): void {
    rmSync(this.folder, { recursive: true });
  }

  #run(...words: readonly string[]): string {
    const env = { ...process.env, SOFTHSM2_CONF: this.settings };
    return execFileSync('softhsm2-util', [...words, '--pin', this.pin], { env, encoding: 'utf8' });
  }
}
