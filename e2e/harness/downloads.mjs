/** `downloads.mjs NAME` puts a program into node_modules/.cache, for the set-up tasks of the manifest. */
import {
  azuritePackages,
  condaPrograms,
  googleStoragePackages,
  kubernetesPrograms,
  mongodbPrograms,
  motoRequirements,
  nomadPrograms,
  pythonPrograms,
  syncClientPackages,
} from '../../libs/testing/dist/databases/index.js';
import { oauth2ProxyPrograms } from '../auth/oauth2-proxy.mjs';
import { hvacSuite } from '../clients/hvac-suite.mjs';
import { buildControllerClients } from '../controllers/clients.mjs';
import { guestImage } from '../guest/guest.mjs';
import { kubeletPrograms } from '../guest/programs.mjs';
import { wineRuntime } from '../platforms/runtimes.mjs';
import { buildPlugins } from '../plugins/programs.mjs';
import { latestRelease, programOf } from '../releases/releases.mjs';
import { hvacPython } from '../vault/programs.mjs';

const DOWNLOADS = {
  actionlint: () => condaPrograms('actionlint', ['actionlint']),
  azurite: azuritePackages,
  consul: () => condaPrograms('consul', ['consul']),
  'controller-clients': buildControllerClients,
  'go-plugins': () => buildPlugins(),
  'google-plugin': () => buildPlugins(['gcp']),
  'google-storage': googleStoragePackages,
  guest: guestImage,
  hvac: hvacPython,
  'hvac-suite': hvacSuite,
  kubelet: kubeletPrograms,
  kubernetes: kubernetesPrograms,
  mongodb: mongodbPrograms,
  moto: () => pythonPrograms('e2e-moto', motoRequirements),
  nomad: nomadPrograms,
  'oauth2-proxy': oauth2ProxyPrograms,
  releases: () => programOf(latestRelease),
  'sync-clients': syncClientPackages,
  vault: () => condaPrograms('vault', ['vault=2.0.1', 'terraform=1.15', 'terraform-provider-vault=5.9.0']),
  wine: wineRuntime,
};

const [name] = process.argv.slice(2);
if (!Object.hasOwn(DOWNLOADS, name)) throw new Error(`NAME: expected one of ${Object.keys(DOWNLOADS).join(', ')}`);
await DOWNLOADS[name]();
