/** Builds the image at the start of `npm test`, so that the tests which share it do not spend their time limit waiting. */
import { isPossible } from '../document/sandboxes.mjs';
import { images, lackedForContainers } from './built.mjs';

const lacked = isPossible() ? lackedForContainers() : 'root, unshare and overlayfs';
if (lacked === undefined) await images();
else console.log(`skipped: needs ${lacked}\n0 passed, 0 failed, 1 skipped`);
