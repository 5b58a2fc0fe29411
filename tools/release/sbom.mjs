/** What a release is made of, as CycloneDX 1.5 has it (https://cyclonedx.org/docs/1.5/json/). */
import { manifestOf } from './packages.mjs';

const purlOf = ({ name, version }) => `pkg:npm/${name.replace('@', '%40')}@${version}`;

function licensesOf({ license }) {
  if (typeof license !== 'string') return {};
  return { licenses: [/^[\w.+-]+$/.test(license) ? { license: { id: license } } : { expression: license }] };
}

function componentOf(manifest) {
  const purl = purlOf(manifest);
  return {
    type: 'library',
    'bom-ref': purl,
    name: manifest.name,
    version: manifest.version,
    purl,
    ...licensesOf(manifest),
  };
}

/** Scanners find the advisories of these by CPE. @param {import('./runtime.mjs').Runtime} runtime @returns {object[]} */
function runtimeComponents({ version, openssl, sha256, source }) {
  const generic = (name, product, version, license) => ({
    'bom-ref': name,
    name,
    version,
    purl: `pkg:generic/${name}@${version}`,
    cpe: `cpe:2.3:a:${product}:${version}:*:*:*:*:*:*:*`,
    ...licensesOf({ license }),
  });
  return [
    {
      type: 'platform',
      ...generic('node', 'nodejs:node.js', version, 'MIT'),
      hashes: [{ alg: 'SHA-256', content: sha256 }],
      properties: [{ name: 'coffer:source', value: source }],
    },
    ...(openssl ? [{ type: 'library', ...generic('openssl', 'openssl:openssl', openssl, 'Apache-2.0') }] : []),
  ];
}

/**
 * @param {{version: string, runtime?: import('./runtime.mjs').Runtime, folders: string[]}} release `folders` of its packages, in the bundle and beside it
 */
export function sbomOf({ version, runtime, folders }) {
  const components = new Map(
    folders.map((folder) => {
      const component = componentOf(manifestOf(folder));
      return [component.purl, component];
    }),
  );
  return {
    bomFormat: 'CycloneDX',
    specVersion: '1.5',
    version: 1,
    metadata: { component: { type: 'application', 'bom-ref': 'coffer', name: 'coffer', version } },
    components: [
      ...(runtime ? runtimeComponents(runtime) : []),
      ...[...components.values()].sort((a, b) => (a.purl < b.purl ? -1 : 1)),
    ],
  };
}
