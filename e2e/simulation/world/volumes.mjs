/** The volumes of in-process nodes, which have plenty of space unless a disturbance fills them. */
import fs from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';

const MIB = 1 << 20;
const TOTAL_BYTES = 4096 * MIB;
/** The default reserve is 512 MiB. With the node's own files, more than that must be free, or others are to blame. */
const FREE_BYTES = { plenty: 2048 * MIB, nearlyFull: 512 * MIB - 1 };

export class Volumes {
  isNearlyFull = false;
  #statfs = fs.statfs;

  constructor() {
    fs.statfs = async () => ({
      bsize: 1,
      blocks: TOTAL_BYTES,
      bavail: this.isNearlyFull ? FREE_BYTES.nearlyFull : FREE_BYTES.plenty,
    });
    syncBuiltinESMExports();
  }

  stop() {
    fs.statfs = this.#statfs;
    syncBuiltinESMExports();
  }
}
