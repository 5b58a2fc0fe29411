/**
 * What each area of the web UI adds to the tests that cover all of it:
 *
 * - `screens` and `fill(ask, folder)`: as `SCREENS` and `fillScreens` of screens.mjs
 * - `prepare(write)`, `requests(responses)` and `testedElsewhere`: as `BEFORE`, `asked` and `ELSEWHERE` of api.test.mjs
 */
import access from './areas/access.mjs';
import account from './areas/account.mjs';
import admin from './areas/admin.mjs';
import identity from './areas/identity.mjs';
import incident from './areas/incident.mjs';
import overview from './areas/overview.mjs';
import projects from './areas/projects.mjs';
import replication from './areas/replication.mjs';
import rotation from './areas/rotation.mjs';
import setup from './areas/setup.mjs';
import sync from './areas/sync.mjs';
import tools from './areas/tools.mjs';

export const AREAS = [
  access,
  account,
  identity,
  setup,
  admin,
  incident,
  overview,
  projects,
  replication,
  rotation,
  sync,
  tools,
];
