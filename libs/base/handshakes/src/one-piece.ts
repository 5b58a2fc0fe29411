/**
 * The `highWaterMark` of streams that strangers write to: one that is paused holds a single piece. By default it reads
 * on until it has 64 KiB. Sent byte by byte, these are 65,536 buffers and 12 MB.
 */
export const ONE_PIECE = 1;
