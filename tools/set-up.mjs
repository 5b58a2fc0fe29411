/** Installs the packages and the Node that are missing. With `--node`, only Node: npm removes it as an unknown package. */
import { installNode, installPackages } from './install-packages.mjs';

if (process.argv[2] === '--node') installNode();
else installPackages();
