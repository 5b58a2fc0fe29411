/** Prints the Debian packages that tests need and this machine lacks. */
import { DEBIAN, missingOf } from './requirements.mjs';

const packages = missingOf(DEBIAN).flatMap((requirement) => requirement.packages);
console.log(packages.join(' '));
