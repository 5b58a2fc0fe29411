import { totalmem } from 'node:os';

/** The memory of the machine, or the limit of the process's container where that is less. */
export const memoryBytesMax = (): number => Math.min(totalmem(), process.constrainedMemory() || Infinity);
