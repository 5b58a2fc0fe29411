/** Whether a read failed because the record does not match its checksum, or does not decrypt. */
export const isCorrupt = (error: unknown): boolean =>
  error instanceof Error && 'code' in error && error.code === 'corrupt';
