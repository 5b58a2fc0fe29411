#!/bin/sh
# npm test: installs the npm packages and Node if they are missing, then starts tools/test/run.mjs with the arguments.
set -eu
cd "$(dirname "$0")/.."
node tools/set-up.mjs
exec node_modules/node/bin/node tools/test/run.mjs "$@"
