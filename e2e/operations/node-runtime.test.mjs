/** Which Node a release gets. The mirror is the test's own, in the layout of nodejs.org. */
import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { createServer } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { promisify } from 'node:util';
import { NODE_VERSION, downloadNode } from '../../tools/node-runtime.mjs';
import { OWN_PLATFORM } from '../../tools/release/platforms.mjs';
import { obtainRuntime } from '../../tools/release/runtime.mjs';
import { blocksOf } from '../harness/printed-commands.mjs';
import { freePort, node, root } from '../harness/program.mjs';

/** No newer Node need exist: the pinned executable is relabelled. */
const NEWER = NODE_VERSION.replace(/\.\d+/, (minor) => minor.replace(/\d/g, '9'));
const NAME = `node-v${NEWER}-${OWN_PLATFORM}`;
const pinned = downloadNode(root, OWN_PLATFORM);
const faulty = downloadNode(root, OWN_PLATFORM, '26.7.0');
const folder = fs.mkdtempSync(join(tmpdir(), 'coffer-runtime-'));
const env = { ...process.env, CURL_CA_BUNDLE: join(folder, 'tls.pem'), no_proxy: '127.0.0.1' };
let server;
let mirror;

const sh = (script) => execFileSync('sh', ['-ec', script], { cwd: folder, encoding: 'utf8', stdio: 'pipe' }).trim();
const read = (path) => fs.readFileSync(join(folder, path), 'utf8');
const run = (program, ...args) => promisify(execFile)(program, args, { cwd: root, env });
const refuses = (stderr, ...args) =>
  assert.rejects(run(node, 'tools/release/release.mjs', `--out=${folder}/out`, ...args), { code: 1, stderr });

before(async () => {
  fs.cpSync(pinned, join(folder, NAME), { recursive: true });
  const program = join(folder, NAME, 'bin/node');
  // Node does not start if its own version string changes, so the new label is appended.
  const unlabelled = fs.readFileSync(program, 'latin1').replaceAll('node.js/v', 'NODE.JS/v');
  fs.writeFileSync(program, `${unlabelled}node.js/v${NEWER}`, 'latin1');
  sh(`openssl req -x509 -newkey ed25519 -nodes -subj /CN=mirror -addext subjectAltName=IP:127.0.0.1 -keyout tls.key -out tls.pem
    mkdir -p good/v${NEWER} altered/v${NEWER} forged/v${NEWER}
    tar -c ${NAME} | gzip -1 >good/v${NEWER}/${NAME}.tar.gz
    for mirror in altered forged; do echo other >$mirror/v${NEWER}/${NAME}.tar.gz; done
    for mirror in good forged; do (cd $mirror/v*; sha256sum *.gz >SHASUMS256.txt); done
    cp good/v*/SHASUMS256.txt altered/v*/`);
  server = createServer({ key: read('tls.key'), cert: read('tls.pem') }, (request, response) =>
    fs
      .createReadStream(join(folder, request.url))
      .on('error', () => response.writeHead(404).end())
      .pipe(response),
  );
  await once(server.listen(await freePort(), '127.0.0.1'), 'listening');
  mirror = `https://127.0.0.1:${server.address().port}`;
});
after(() => {
  server?.close();
  fs.rmSync(folder, { recursive: true });
});

it('rebuilds a release with a newer Node by the documented command, with licenses and SBOM', async () => {
  const [command] = blocksOf('operations/node-runtime.md', 'Rebuild with a newer Node.js');
  const options = `--node-from=${mirror}/good/ --out=${folder}/out --level=1`;
  await run('sh', '-ec', `${command.trim().replace('VERSION', NEWER)} ${options}`);
  sh('mkdir release; tar -xzf out/coffer-*.tar.gz -C release --strip-components=1');
  assert.match(sh('release/coffer version'), /^Coffer v/);
  const program = 'release/node_modules/node/bin/node';
  const versions = JSON.parse(sh(`${program} -p 'JSON.stringify(process.versions)'`));
  sh(`cmp ${program} ${NAME}/bin/node`);

  const { components } = JSON.parse(read('release/sbom.cdx.json'));
  assert.deepEqual(
    components.flatMap(({ cpe }) => cpe ?? []),
    [`nodejs:node.js:${NEWER}`, `openssl:openssl:${versions.openssl}`].map((name) => `cpe:2.3:a:${name}:*:*:*:*:*:*:*`),
  );
  assert.equal(components[0].hashes[0].content, sh(`sha256sum ${program}`).split(' ')[0]);
  assert.match(read('release/node_modules/node/LICENSE'), /^Node\.js is licensed[^]*OpenSSL/);
  const licenses = read('release/THIRD_PARTY_LICENSES');
  for (const text of ['==== react-dom ', '==== minisearch ', '==== bcrypt ', 'The LevelDB Authors'])
    assert.ok(licenses.includes(text), text);
  const [license] = fs.globSync('release/node_modules/**/node-addon-api/LICENSE.md', { cwd: folder });
  assert.match(read(license), /MIT/);
});

it("rejects an archive that does not match the mirror's checksums, or the builder's", async () => {
  const [version, trusted] = [`--node=${NEWER}`, `--node-checksums=${folder}/good/v${NEWER}/SHASUMS256.txt`];
  await refuses(/expected the checksum/, version, `--node-from=${mirror}/altered`);
  await refuses(/expected the checksum/, version, `--node-from=${mirror}/forged`, trusted);
  await refuses(/no checksum for .*darwin-x64/, version, `--node-from=${mirror}/good`, '--platform=darwin-x64');
  await refuses(/plain HTTP/, `--node-from=${mirror.replace('https', 'http')}`);
});

it("says what to pass if the download fails, without the mirror's password", () =>
  refuses(/^cannot download https:\/\/127.*404[^]*--node-from=npm/, `--node-from=${mirror.replace('//', '//a:b@')}`));

it("takes the builder's own Node, if it is complete, supported and of the platform", () => {
  const obtain = (more) => obtainRuntime({ root, platform: OWN_PLATFORM, from: join(folder, NAME), ...more });
  assert.equal(obtain().version, NEWER);
  assert.throws(() => obtain({ from: folder }), /a directory with bin\/node/);
  assert.throws(() => obtain({ from: faulty }), /--node-from: expected Node .* got "26.7.0"/);
  assert.throws(() => obtain({ platform: 'darwin-arm64' }), /not a standalone Node executable for darwin-arm64/);
  assert.throws(() => obtain({ version: NODE_VERSION }), new RegExp(`got ${NEWER}`));
  assert.throws(() => obtain({ checksums: 'file' }), /--node-checksums applies only/);
  for (const version of ['26.7.0', '99.0.0', 'latest']) assert.throws(() => obtain({ version }), /--node: expected/);
});

for (const program of ['coffer', 'operator', 'injector', 'csi-provider'])
  it(`${program} refuses a Node with the JSON.parse fault`, () =>
    assert.rejects(run(join(faulty, 'bin/node'), `apps/cli/dist/bundle/${program}.mjs`, '-help'), {
      code: 1,
      stderr: /^coffer: Node v26\.7\.0 failed a self-test: its JSON\.parse returns wrong keys.*\n$/,
    }));
