/** Real dpkg installs packages over running programs, in a sandbox. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import manifest from '../../package.json' with { type: 'json' };
import { makeDebianPackage } from '../../tools/release/debian.mjs';
import { OWN_PLATFORM } from '../../tools/release/platforms.mjs';
import { release } from '../containers/built.mjs';
import { isPossible } from '../document/sandboxes.mjs';
import { root } from '../harness/program.mjs';

/** As in a real release, the modules get other names, and the manual another text. */
const MAKE_LATER = `
  cd apps/cli/dist
  echo "$0-later" >build-id
  echo "release $0" >>docs/index.html
  sed -Ei "s/(-[A-Z0-9]{8})\\.mjs/\\1$0.mjs/g" bundle/*.mjs
  for file in $(ls bundle/*.mjs | grep -E -- '-[A-Z0-9]{8}\\.mjs$'); do mv "$file" "\${file%.mjs}$0.mjs"; done`;

const FUNCTIONS = `
  set -eu -o pipefail
  trap '[ $? = 0 ] || { echo "failed: $BASH_COMMAND"; tail /run/test/coffer.log; }' EXIT
  export VAULT_ADDR=http://127.0.0.1:8200
  home=/usr/lib/coffer packages=$PWD
  mkdir /run/test && cd /run/test
  same() { [ "$1" = "$2" ] || { echo "expected: $2"; echo "got: $1"; return 1; }; }
  # Slim systems do not unpack /usr/share/doc.
  install() { dpkg --install "$packages/$1.deb"; same "$(dpkg --verify coffer | sed /copyright/d)" ''; }
  start() { setpriv --reuid=coffer --regid=coffer --clear-groups "$@" >>coffer.log 2>&1 & }
  await() { for try in $(seq 600); do "$@" >/dev/null 2>&1 && return; sleep 0.1; done; "$@"; }
  serve() { start coffer server -config=/etc/coffer; server=$!; await curl -sf $VAULT_ADDR/v1/sys/seal-status; }
  stop() { kill $1; wait $1 || true; }
  contents() { (cd "$1"; find apps node_modules -type f ! -path '*/.cache/*' ! -path apps/cli/bin/coffer | sort | xargs -d '\\n' cksum | cksum); }
  builds() { ls $home/builds | xargs; }
  condition() { { coffer operator check -conditions-only -format=json || true; } | { grep -o 'The node runs build[^"]*' || true; }; }
  unseal() {
    [ -e keys ] || coffer operator init -key-shares=1 -key-threshold=1 >keys
    coffer operator unseal "$(sed -n 's/^Unseal Key 1: //p' keys)"
    export VAULT_TOKEN=$(sed -n 's/^Initial Root Token: //p' keys)
    await curl -sf $VAULT_ADDR/v1/sys/health
  }
  # Each of these loads modules, native code or a worker thread for the first time.
  use_features() {
    coffer secrets enable transit
    coffer write -f transit/keys/k type=rsa-2048
    coffer auth enable userpass
    coffer write auth/userpass/users/ann password=one
    coffer login -method=userpass -no-store username=ann password=one
    coffer audit enable file file_path=/var/log/coffer/audit.log
    curl -sf $VAULT_ADDR/ui/ >/dev/null
  }
`;

describe('the Debian package', { skip: isPossible() ? false : 'needs root, unshare and overlayfs' }, () => {
  let folder;
  const shell = (cwd, script, ...args) => execFileSync('sh', ['-ec', script, ...args], { cwd: join(folder, cwd) });

  /** Packages this release's files, after `change`, as NAME.deb. */
  function pack(name, version, change) {
    const staged = join(folder, 'changed');
    shell('.', 'cp -al staged changed; rm -r changed/apps; cp -a staged/apps changed');
    change();
    const file = makeDebianPackage({ root, staged, version, platform: OWN_PLATFORM, into: folder, level: 0 });
    renameSync(file, join(folder, `${name}.deb`));
    rmSync(staged, { recursive: true });
  }

  before(
    async () => {
      folder = mkdtempSync(join(tmpdir(), 'coffer-package-test-'));
      const unpack = 'cp "$0"/*.deb this.deb; mkdir staged; tar -xzf "$0"/*.tar.gz -C staged --strip-components=1';
      shell('.', unpack, await release());
      for (const version of ['98', '99']) pack(version, version, () => shell('changed', MAKE_LATER, version));
      shell('.', 'head -c $(($(stat -c %s 99.deb) * 9 / 10)) 99.deb >truncated.deb');
    },
    { timeout: 800_000 },
  );
  after(() => rmSync(folder, { recursive: true, force: true }));

  function inSandbox(script) {
    const file = join(folder, 'script.sh');
    writeFileSync(file, `${FUNCTIONS}${script}\necho passed`);
    const { stdout, stderr } = spawnSync(join(root, 'e2e/document/sandbox.sh'), ['bash', file], {
      cwd: folder,
      encoding: 'utf8',
      // The test's own PATH leads to the checkout's `coffer`.
      env: { PATH: '/usr/sbin:/usr/bin:/sbin:/bin', HOME: '/root' },
      timeout: 600_000,
      killSignal: 'SIGKILL',
    });
    assert.ok(stdout.endsWith('passed\n'), `${stderr}${stdout}`);
  }

  it("keeps an administrator's files, and Node's path", () =>
    inSandbox(`
      node=$home/node_modules/node/bin/node
      install 98
      for program in $home/coffer $home/vault $home/apps/cli/bin/coffer; do $program version | grep -F ${manifest.version}; done

      diverted=$home/apps/cli/bin/heap-options.sh
      dpkg-divert --local --rename --add $diverted
      own="$diverted $home/apps/cli/bin/wrapper $home/builds/own/file $home/node_modules/own $home/program/own"
      mkdir -p $home/builds/own $home/program
      touch $own
      dpkg-statoverride --add root adm 0750 $node
      dpkg-statoverride --add root adm 0750 $home/program/node_modules/node/bin/node
      dpkg --install $packages/this.deb 2>warnings
      same "$(grep -Eo '(statoverride|diversion) of [^ ]*' warnings | xargs)" "statoverride of $node diversion of $diverted"
      same "$(stat -c '%G %a' $home/builds/*/node_modules/node/bin/node)" 'adm 750'
      [ $node -ef $home/builds/*/node_modules/node/bin/node ]
      dpkg --remove coffer
      same "$(find $home ! -type d | sort | xargs)" "$own"
      mkdir $home/program/later
      dpkg --purge coffer
      ls -d $own $home/program/later
    `));

  it('leaves a server and a proxy their build through any change, and deletes it when both have stopped', () =>
    inSandbox(`
      install this
      first=$(builds)
      before=$(contents $home/program)
      serve
      echo 'listener "tcp" { address = "127.0.0.1:8100", tls_disable = true }' >proxy.hcl
      start coffer proxy -config=proxy.hcl
      proxy=$!
      await curl -sf http://127.0.0.1:8100/v1/sys/seal-status

      # A reinstallation repairs the files that run.
      echo damage >>$home/program/apps/cli/dist/docs/index.html
      install this
      if dpkg --install $packages/truncated.deb; then false; fi
      same "$(builds)" "$first"
      install 98
      dpkg --unpack $packages/99.deb
      start $home/program/node_modules/node/bin/node -e 'setTimeout(() => {}, 600000)'
      early=$!
      same "$(contents $home/builds/$first)" "$before"
      coffer version
      unseal
      use_features
      curl -sf $VAULT_ADDR/ui/docs/ >manual
      cmp manual $packages/staged/apps/cli/dist/docs/index.html
      dpkg --configure coffer 2>warnings
      grep 'Restart it before the next upgrade' warnings
      stop $early
      same "$(builds)" "$first 99-later"
      same "$(condition)" "The node runs build $first, but /usr/bin/coffer starts 99-later."

      install this
      same "$(contents $home/builds/$first)" "$before"
      same "$(builds)" "$first"
      same "$(condition)" ''

      install 99
      stop $server
      serve
      unseal
      same "$(condition)" ''
      $home/manage-builds prune
      same "$(builds)" "$first 99-later"
      # Without this capability, root cannot see what the proxy runs.
      setpriv --bounding-set=-sys_ptrace $home/manage-builds prune
      same "$(builds)" "$first 99-later"
      stop $proxy
      $home/manage-builds prune
      same "$(builds)" 99-later

      stop $server
      dpkg --remove coffer
      [ ! -e $home ]
      dpkg --purge coffer
    `));
});
