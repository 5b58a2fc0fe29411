/** The parts of an Azure resource ID. */
export interface ResourceId {
  readonly subscription: string;
  readonly group: string;
  /** `Microsoft.Web` */
  readonly provider: string;
  /** `sites`, or `sites/slots` for a child resource. */
  readonly type: string;
  /** Of the top-level resource. */
  readonly name: string;
}

/** A name that is safe as one segment of a URL path. */
export const isName = (text: string): boolean => /^[\p{L}\p{N}_().-]{1,260}$/u.test(text) && !/^\.+$/.test(text);

/** Azure's names and IDs ignore case. In lower case alone, the Kelvin sign would equal "k". */
export const isSame = (one: string, other: string): boolean =>
  one.toLowerCase() === other.toLowerCase() && one.toUpperCase() === other.toUpperCase();

export const includes = (list: readonly string[], text: string): boolean => list.some((each) => isSame(each, text));

/** @returns undefined unless it names a resource in a resource group */
export function parseResourceId(text: string): ResourceId | undefined {
  const [, subscription = '', group = '', provider = '', path = ''] =
    /^\/subscriptions\/([^/]+)\/resourceGroups\/([^/]+)\/providers\/([^/]+)\/(.+)$/i.exec(text) ?? [];
  const parts = path.split('/');
  if (parts.length % 2 !== 0 || ![subscription, group, provider, ...parts].every(isName)) return undefined;
  return { subscription, group, provider, type: parts.filter((_, at) => at % 2 === 0).join('/'), name: parts[1] ?? '' };
}
