import { randomBytes } from 'node:crypto';
import { Resolver } from 'node:dns/promises';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePort } from '../free-port.ts';
import { ServerProgram, ownFolder } from './server-program.ts';

/** A name server of our own that takes signed updates. */
export interface RunningKnot {
  readonly program: ServerProgram;
  /** `address:port`, for TCP and UDP. */
  readonly address: string;
  /** In base64, of the keys `sha256` and `sha512`. They may change TXT records, and no others. */
  readonly secret: string;
  /** The texts that it has at a name. */
  texts(name: string): Promise<readonly string[]>;
}

/**
 * Starts Debian's `knot`.
 *
 * @param zones by their names: lines of a zone file beside SOA and NS. The latter names 10.53.53.53, where nobody is
 */
export async function runKnot(zones: Readonly<Record<string, readonly string[]>>): Promise<RunningKnot> {
  const folder = ownFolder('knot', undefined);
  const port = String(await freePort());
  const secret = randomBytes(32).toString('base64');
  const head = ['$TTL 10', '@ SOA ns admin 1 60 60 600 1', '@ NS ns', 'ns A 10.53.53.53'];
  for (const [zone, lines] of Object.entries(zones))
    writeFileSync(join(folder, `${zone}.zone`), [...head, ...lines, ''].join('\n'));
  const settings = [
    `server:\n  rundir: ${folder}\n  listen: 127.0.0.1@${port}`,
    '  udp-workers: 1\n  tcp-workers: 1\n  background-workers: 1',
    `database:\n  storage: ${folder}`,
    'log:\n  - target: stderr\n    any: info',
    'key:',
    ...['sha256', 'sha512'].map((hash) => `  - id: ${hash}\n    algorithm: hmac-${hash}\n    secret: ${secret}`),
    'acl:\n  - id: texts\n    key: [sha256, sha512]\n    action: update\n    update-type: [TXT]',
    `template:\n  - id: default\n    storage: ${folder}\n    acl: texts`,
    'zone:',
    ...Object.keys(zones).map((zone) => `  - domain: ${zone}`),
  ];
  writeFileSync(join(folder, 'knot.conf'), `${settings.join('\n')}\n`);
  const address = `127.0.0.1:${port}`;
  // One for each question: a resolver remembers answers.
  const resolver = (): Resolver => {
    const made = new Resolver();
    made.setServers([address]);
    return made;
  };
  const program = new ServerProgram({
    folder,
    command: ['/usr/sbin/knotd', '-c', join(folder, 'knot.conf')],
    user: undefined,
    answers: async () => (await Promise.all(Object.keys(zones).map((zone) => resolver().resolveSoa(zone)))).length > 0,
  });
  await program.start();
  const texts = async (name: string): Promise<readonly string[]> => {
    try {
      return (await resolver().resolveTxt(name)).map((pieces) => pieces.join(''));
    } catch (error) {
      if (['ENOTFOUND', 'ENODATA'].includes((error as NodeJS.ErrnoException).code ?? '')) return [];
      throw error;
    }
  };
  return { program, address, secret, texts };
}
