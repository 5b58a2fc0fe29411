/** What comes from package registries: the packages of the two applications and the stand-in for AWS. Made once, then kept. */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { kubernetesPrograms, motoRequirements } from '../../libs/testing/dist/databases/index.js';
import { images, lackedForContainers } from '../containers/built.mjs';
import { buildCsiClient } from '../kubernetes/csi-client.mjs';
import { root } from '../harness/program.mjs';
import { pythonPrograms } from '../../libs/testing/dist/databases/index.js';

const FOLDER = 'document';
/** Sandboxes see what comes into it while they live. */
export const cache = join(root, 'node_modules/.cache', FOLDER);

const requirements = fileURLToPath(new URL('requirements.txt', import.meta.url));

const MAKE_GO = `cd "$1"
[ -e application ] && exit
[ -e go.mod ] || go mod init application
go get github.com/hashicorp/vault/api github.com/hashicorp/vault/api/auth/kubernetes
go mod tidy
go build -o application .`;

/** Builds the Go application; only the missing packages are fetched, its text is the document's. */
function goApplication(text) {
  const folder = join(cache, `go-${createHash('sha256').update(text).digest('hex').slice(0, 12)}`);
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'main.go'), text);
  const make = [`${folder}.lock`, 'sh', '-ec', MAKE_GO, 'sh', folder];
  const { status, stderr, error } = spawnSync('flock', make, { encoding: 'utf8' });
  if (error || status !== 0) throw error ?? new Error(stderr.trim().split('\n').at(-1));
  return join(folder, 'application');
}

const MAKERS = {
  python: () => join(pythonPrograms(`${FOLDER}/python`, requirements), 'python'),
  moto: () => join(pythonPrograms('e2e-moto', motoRequirements), 'moto_server'),
  go: goApplication,
  csi: () => {
    const program = join(cache, 'csi-client');
    copyFileSync(buildCsiClient(), program);
    return program;
  },
  kubernetes: () => {
    const programs = kubernetesPrograms();
    if (programs === undefined) throw new Error('there is no micromamba');
    return programs;
  },
};

/** The image is our own: where it cannot be built, the check has failed. */
async function ownImages() {
  const missing = lackedForContainers();
  if (missing) return { missing };
  return images().then(
    (path) => ({ path }),
    (error) => ({ failed: `the image was not built: ${error.stderr || error.message}` }),
  );
}

/**
 * @param {'python' | 'moto' | 'go' | 'csi' | 'kubernetes' | 'images'} name a Python with the packages, the mock of AWS, the Go application with the given text, the
 *   CSI client, the folder of Kubernetes' programs, or that of podman's images
 * @returns {Promise<{path: string} | {missing: string} | {failed: string}>} the program, or why this machine does not have it
 */
export async function fetchPackages(name, text) {
  if (name === 'images') return ownImages();
  try {
    return { path: MAKERS[name](text) };
  } catch (error) {
    return { missing: `packages for ${name} (${error.message})` };
  }
}
