/** What resolv.conf says (https://man7.org/linux/man-pages/man5/resolv.conf.5.html). */
export interface ResolverSettings {
  readonly servers: readonly string[];
  /** Domains in which short names are looked for. */
  readonly search: readonly string[];
  /** Names with fewer dots are looked for in these domains first. */
  readonly dotsMin: number;
}

/** As many as the system's resolver asks. */
const SERVERS_MAX = 3;

/** @param machine its own name: where the file names no domain, short names are looked for in that of the machine */
export function resolverSettings(text: string, machine: string): ResolverSettings {
  const servers: string[] = [];
  let search: readonly string[] = [machine.split('.').slice(1).join('.')];
  let dotsMin = 1;
  for (const line of text.split('\n')) {
    const [keyword, ...values] = line
      .replace(/[#;].*/, '')
      .trim()
      .split(/\s+/);
    if (keyword === 'nameserver') servers.push(...values.slice(0, 1));
    // The last line of them counts.
    if (keyword === 'search' || keyword === 'domain') search = values;
    if (keyword === 'options') dotsMin = Number(/\bndots:(\d+)/.exec(line)?.[1] ?? dotsMin);
  }
  return {
    servers: servers.length === 0 ? ['127.0.0.1'] : servers.slice(0, SERVERS_MAX),
    search: search.map((domain) => domain.replace(/^\.|\.$/g, '')).filter((domain) => domain !== ''),
    dotsMin,
  };
}

/** The full names that a name may stand for, in the order in which they are asked for. */
export function fullNames(name: string, { search, dotsMin }: ResolverSettings): readonly string[] {
  if (name.endsWith('.')) return [name.slice(0, -1)];
  const longer = search.map((domain) => `${name}.${domain}`);
  return name.split('.').length > dotsMin ? [name, ...longer] : [...longer, name];
}
