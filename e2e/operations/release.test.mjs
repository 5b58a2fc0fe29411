/** A release runs by itself: in a sandbox without a network, and without the checkout that it was made of. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { COFFER_VERSION } from '../../libs/node/dist/version.js';
import { release } from '../containers/built.mjs';
import { isPossible } from '../document/sandboxes.mjs';
import { coffer, node, root } from '../harness/program.mjs';

/** A folder with one that was made already. */
const { COFFER_RELEASE } = process.env;

describe('a release', { skip: isPossible() ? false : 'needs root, unshare and overlayfs' }, () => {
  let folder;
  before(
    async () => {
      folder = mkdtempSync(join(tmpdir(), 'coffer-release-test-'));
      cpSync(COFFER_RELEASE ?? (await release()), folder, { recursive: true });
    },
    { timeout: 800_000 },
  );
  after(() => rmSync(folder, { recursive: true, force: true }));

  /** Runs a script where the checkout is an empty folder. @returns {string} its output */
  function away(script) {
    const file = join(folder, 'script.sh');
    writeFileSync(file, `set -e\nmount -t tmpfs none '${root}'\ncd '${folder}'\n${script}`);
    const { status, stdout, stderr } = spawnSync(join(root, 'e2e/document/sandbox.sh'), ['bash', file], {
      encoding: 'utf8',
      env: { PATH: process.env.PATH, HOME: '/root' },
      timeout: 200_000,
      killSignal: 'SIGKILL',
    });
    assert.equal(status, 0, `${stdout}${stderr}`);
    return stdout;
  }

  const SERVE = `
      export VAULT_ADDR=http://127.0.0.1:8200
      up() { for try in $(seq 100); do "$@" status >status 2>&1 && return; [ $? = 2 ] && return; sleep 0.1; done; cat status log; exit 1; }
  `;

  it('has checksums, and says what it is made of', () => {
    const sums = readFileSync(join(folder, 'SHA256SUMS'), 'utf8').trim().split('\n');
    assert.deepEqual(
      sums.map((line) => line.split('  ')[1]).sort(),
      readdirSync(folder)
        .filter((name) => /^coffer/.test(name))
        .sort(),
    );
    for (const line of sums) {
      const [sum, name] = line.split('  ');
      assert.equal(
        createHash('sha256')
          .update(readFileSync(join(folder, name)))
          .digest('hex'),
        sum,
      );
    }
    const { components } = JSON.parse(away('tar -xOzf coffer-*.tar.gz --wildcards "*/sbom.cdx.json"'));
    const names = components.map(({ name }) => name);
    // Node, a package that is compiled, one beside the bundle, one within it.
    for (const name of ['node', 'bcrypt', 'pg', '@nestjs/core'])
      assert.ok(names.includes(name), `${name} is not listed`);
    for (const { purl } of components) assert.match(purl, /^pkg:(npm|generic)\/\S+@\d/);
  });

  it('has the licenses of the packages in its bundle', () => {
    const text = away('tar -xOzf coffer-*.tar.gz --wildcards "*/THIRD_PARTY_LICENSES" | grep -A2 ^====');
    assert.match(text, /^==== @aws-sdk\/client-kms \S+\s+Apache License/m);
    assert.match(text, /^==== jose \S+\s+The MIT License/m);
  });

  it(
    'has the version that its program and its server tell',
    { skip: COFFER_RELEASE !== undefined && 'it was made elsewhere' },
    () => {
      const archive = readdirSync(folder).find((name) => name.endsWith('.tar.gz'));
      const { version } = JSON.parse(spawnSync(coffer, ['version', '-format=json'], { encoding: 'utf8' }).stdout);
      assert.deepEqual([archive.split('-')[1], version], [COFFER_VERSION, COFFER_VERSION]);
    },
  );

  it('is signed, as openssl finds', { skip: COFFER_RELEASE !== undefined && 'it was made elsewhere' }, () => {
    const output = away(`
      openssl pkey -in release.key -pubout -out release.pub
      openssl pkeyutl -verify -pubin -inkey release.pub -rawin -in SHA256SUMS -sigfile SHA256SUMS.sig
      echo >>SHA256SUMS
      ! openssl pkeyutl -verify -pubin -inkey release.pub -rawin -in SHA256SUMS -sigfile SHA256SUMS.sig
    `);
    assert.match(output, /Verified Successfully\nSignature Verification Failure/);
  });

  it('has the programs for Kubernetes, by the names that manifests start', () => {
    // The purpose tells them apart: a name that was not seen would start the command line.
    const output = away(`
      tar -xzf coffer-*.tar.gz
      dpkg --install coffer_*.deb >/dev/null
      for folder in coffer-*/ /usr/bin/; do
        for name in operator csi-provider injector; do "$folder"coffer-$name -help | head -n 1; done
      done
    `);
    const purposes = ['Runs Coffer clusters', 'Provides Coffer secrets', 'Injects an agent into annotated pods'];
    assert.match(output, new RegExp(`^${[...purposes, ...purposes].map((purpose) => `${purpose}.*\\n`).join('')}$`));
  });

  it('serves with storage, passwords and engines, from its archive', () => {
    const output = away(`${SERVE}
      tar -xzf coffer-*.tar.gz
      cd coffer-*/
      mkdir data
      printf 'storage "raft" { path = "data" }\\nlistener "tcp" { tls_disable = true }\\napi_addr = "%s"\\n' $VAULT_ADDR >node.hcl
      ./coffer server -config=node.hcl >log 2>&1 &
      up ./vault
      ./vault operator init -key-shares=1 -key-threshold=1 >keys
      ./vault operator unseal "$(sed -n 's/^Unseal Key 1: //p' keys)"
      export VAULT_TOKEN=$(sed -n 's/^Initial Root Token: //p' keys)
      for try in $(seq 100); do ./vault secrets enable -path=secret kv-v2 && break; sleep 0.1; done
      ./vault kv put secret/a b=c
      ./vault auth enable userpass
      ./vault write auth/userpass/users/ann password=one policies=default
      ./vault login -method=userpass -no-store username=ann password=one
      ./vault secrets enable pki
      ./vault write pki/root/generate/internal common_name=example.com key_type=ec >/dev/null
      ./vault secrets enable transit
      ./vault write -field=ciphertext transit/encrypt/k plaintext=a2VwdA== | ./vault write transit/decrypt/k ciphertext=-
      ./vault operator raft snapshot save snapshot
      ./vault kv get -field=b secret/a
      kill %1
      wait %1
    `);
    assert.match(output, /\nc$/m);
    assert.match(output, /^plaintext +a2VwdA==$/m);
  });

  it('can load each of its packages that the program imports, however late', () => {
    const output = away(`
      mkdir loaded
      tar -xzf coffer-*.tar.gz -C loaded --strip-components=1
      cd loaded
      names=$(grep -ohE '(import\\(|from)"[@a-z][-a-z0-9/]*"' apps/cli/dist/bundle/*.mjs | cut -d'"' -f2 | sort -u)
      node_modules/node/bin/node --input-type=module --eval '
        for (const name of process.argv.slice(1)) console.log(name, typeof (await import(name)));
      ' $(for name in $names; do [ ! -d node_modules/$name ] || echo $name; done)
    `);
    // The messages to systemd and the system log go through koffi.
    for (const name of ['koffi', 'pg', '@grpc/grpc-js']) assert.ok(output.includes(`${name} object`), output);
  });

  it('unseals by a key in an HSM, from its archive', () => {
    const output = away(`${SERVE}
      mkdir -p hsm/tokens hsm/data
      tar -xzf coffer-*.tar.gz -C hsm --strip-components=1
      cd hsm
      echo "directories.tokendir = $PWD/tokens" >softhsm2.conf
      export SOFTHSM2_CONF=$PWD/softhsm2.conf VAULT_SEAL_TYPE=pkcs11 VAULT_HSM_LIB=/usr/lib/softhsm/libsofthsm2.so
      export VAULT_HSM_TOKEN_LABEL=coffer VAULT_HSM_PIN=1234 VAULT_HSM_KEY_LABEL=unseal
      softhsm2-util --init-token --free --label coffer --so-pin 4321 --pin 1234
      printf %s $(openssl rand -base64 24) >key
      softhsm2-util --import key --aes --token coffer --label unseal --id 01 --pin 1234
      printf 'storage "raft" { path = "data" }\\nlistener "tcp" { tls_disable = true }\\napi_addr = "%s"\\n' $VAULT_ADDR >node.hcl
      echo 'entropy "seal" { mode = "augmentation" }' >>node.hcl
      ./coffer server -config=node.hcl >log 2>&1 &
      up ./vault
      ./vault operator init -recovery-shares=1 -recovery-threshold=1 >keys
      for try in $(seq 100); do ./vault status && break; sleep 0.1; done
      kill %1
      wait %1
    `);
    assert.match(output, /^Seal Type +pkcs11$/m);
    assert.match(output, /^Sealed +false$/m);
  });

  it('unseals a container by the keys beside its data, and says so, where the listener speaks TLS', () => {
    cpSync(join(root, 'deploy/image/docker-entrypoint.sh'), join(folder, 'docker-entrypoint.sh'));
    const output = away(`
      tar -xzf coffer-*.tar.gz --one-top-level=/opt/image --strip-components=1
      cp docker-entrypoint.sh /opt/image
      mkdir -p /vault/config /vault/data
      cd /vault
      openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=node.example -keyout node.key -out node.pem 2>/dev/null
      chown -R 100:1000 /vault
      export PATH=/opt/image:$PATH HOME=/vault
      export VAULT_LOCAL_CONFIG='{"storage": {"raft": {"path": "/vault/data"}},
        "listener": {"tcp": {"tls_cert_file": "/vault/node.pem", "tls_key_file": "/vault/node.key"}}}'
      serve() { setpriv --reuid=100 --regid=1000 --clear-groups docker-entrypoint.sh server >log 2>&1 & }
      ask() { VAULT_ADDR=https://127.0.0.1:8200 VAULT_SKIP_VERIFY=1 vault "$@"; }
      serve
      for try in $(seq 100); do state=0; ask status >/dev/null 2>&1 || state=$?; [ $state = 2 ] && break; sleep 0.1; done
      ask operator init -key-shares=3 -key-threshold=2 >data/init-keys.txt
      chown 100:1000 data/init-keys.txt
      kill $!
      wait $!
      serve
      for try in $(seq 300); do grep docker-entrypoint.sh: log && break; sleep 0.1; done
      ask status
      setpriv --reuid=100 --regid=1000 --clear-groups sh -c ': >data/init-keys.txt' || echo 'the keys stay'
      kill $!
    `);
    assert.match(output, /the node is unsealed with/);
    assert.match(output, /^the keys stay$/m);
    assert.match(output, /^Sealed +false$/m);
  });

  it('has all code of the packages beside its bundle', () => {
    const output = away(`
      tar -xzf coffer-*.tar.gz
      cd coffer-*/
      node_modules/node/bin/node --input-type=module -e 'for (const name of process.argv.slice(1)) await import(name); console.log("loaded")' \\
        bcrypt koffi openpgp pg classic-level/binding.js @grpc/grpc-js google-auth-library
    `);
    assert.equal(output, 'loaded\n');
  });

  it('depends on the packages of the programs that its unit runs', () => {
    const [depends, ...owners] = away(`
      dpkg-deb --field coffer_*.deb Depends
      dpkg --install coffer_*.deb >/dev/null
      dpkg --search $(sed -n 's/^Exec[A-Za-z]*=\\([^ ]*\\).*/\\1/p' /usr/lib/systemd/system/coffer.service) | cut -d: -f1
    `)
      .trim()
      .split('\n');
    assert.equal(owners.length, 2);
    for (const name of owners) assert.ok(['coffer', ...depends.split(', ')].includes(name), `${name}: ${depends}`);
  });

  it('is refused for a platform that it would not run on, and so is an image', () => {
    const tool = (name, ...args) => spawnSync(node, [join(root, 'tools/release', name), ...args], { encoding: 'utf8' });
    assert.match(tool('release.mjs', '--platform=win32-x64').stderr, /--platform: expected some of linux-x64, /);
    const other = join(folder, 'other');
    mkdirSync(join(other, 'coffer-0.3.0-darwin-arm64'), { recursive: true });
    spawnSync('tar', ['-czf', 'other.tar.gz', 'coffer-0.3.0-darwin-arm64'], { cwd: other });
    assert.match(
      tool('image.mjs', join(other, 'other.tar.gz')).stderr,
      /expected an archive for linux-x64 or linux-arm64, got coffer-/,
    );
  });

  it('installs as a package of Debian, for a user of its own', () => {
    const output = away(`${SERVE}
      dpkg --install coffer_*.deb
      # as systemd does: the user may not read this folder
      cd /tmp
      # the unit has failed unless it is told that the server is ready
      python3 -c 'import os, socket; own = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM); own.bind("notify"); os.chmod("notify", 0o666); own.settimeout(150); print(own.recv(99).decode())' &
      supervisor=$!
      for try in $(seq 300); do [ -S notify ] && break; sleep 0.1; done
      NOTIFY_SOCKET=/tmp/notify setpriv --reuid=coffer --regid=coffer --clear-groups coffer server -config=/etc/coffer >log 2>&1 &
      wait $supervisor || cat log
      up coffer
      stat -c '%U %a' /var/lib/coffer /etc/coffer/coffer.hcl
      systemd-analyze security --offline=true --threshold=25 /usr/lib/systemd/system/coffer.service
    `);
    assert.match(output, /^READY=1$/m);
    assert.match(output, /^coffer 700\nroot 640$/m);
    assert.match(output, /Overall exposure level for coffer.service: [\d.]+ OK/);
  });
});
