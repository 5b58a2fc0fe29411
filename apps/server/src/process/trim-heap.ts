/**
 * Has the C library give back the pages that were freed in the middle of its heap (`malloc_trim(3)`). By itself it
 * gives back only those at the end.
 *
 * @throws Error with another library than glibc
 */
export async function trimHeap(): Promise<void> {
  const { default: koffi } = await import('koffi');
  const trim = koffi.load(null).func('int malloc_trim(size_t)') as (keptBytes: number) => number;
  trim(0);
}
