/** Whether a pattern names a workload. `+` stands for one part between slashes, and `*` at the end for any text. */
export function matchesWorkload(pattern: string, workload: string): boolean {
  const isOpen = pattern.endsWith('*');
  const wanted = pattern.replace(/^\//, '').replace(/\*$/, '').split('/');
  const parts = workload.split('/');
  if (isOpen ? parts.length < wanted.length : parts.length !== wanted.length) return false;
  return wanted.every((want, at) => {
    const part = parts[at] ?? '';
    return want === '+' || (isOpen && at === wanted.length - 1 ? part.startsWith(want) : part === want);
  });
}
