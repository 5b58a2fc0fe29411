/** The set-up task that builds the image, which the tests of a run share. */
import { isPossible } from '../document/sandboxes.mjs';
import { images, lackedForContainers } from './built.mjs';

const lacked = isPossible() ? lackedForContainers() : 'root, unshare and overlayfs';
if (lacked !== undefined) throw new Error(`the image needs ${lacked}`);
await images();
