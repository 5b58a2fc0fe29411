/** An object as the API returns or takes it. */
export type Values = Readonly<Record<string, unknown>>;

/**
 * How the UI presents one kind of object in a mount. Types, choices and descriptions of its fields come from the
 * server's OpenAPI document; fields that no group names go under "Token settings" or "Advanced settings".
 */
export interface ObjectKind {
  /** Within the mount: `config` for a single object, `role/` for a list of named ones. */
  readonly path: string;
  /** Its path in the OpenAPI document, where `path` fills a placeholder. */
  readonly template?: string;
  readonly title: string;
  readonly noun: string;
  /** Field names by group title. */
  readonly groups: Readonly<Record<string, readonly string[]>>;
  readonly required?: readonly string[];
  /** Declared fields that the form leaves out. */
  readonly omit?: readonly string[];
  /** Labels that differ from the usual ones of these field names. */
  readonly labels?: Readonly<Record<string, string>>;
  /** Descriptions in place of the API's. */
  readonly descriptions?: Readonly<Record<string, string>>;
  /** Choices for fields whose schema has none. */
  readonly choices?: Readonly<Record<string, readonly string[]>>;
  /** Stored fields that the server resets when a write omits them. */
  readonly resend: 'all' | readonly string[];
  /** Fields of a read that no write takes. */
  readonly readOnly?: readonly string[];
  /** Turns a read into the fields of a write, where they differ. */
  readonly flatten?: (read: Values) => Values;
  /** Within the mount: tests the body of a write without storing it. */
  readonly check?: string;
  /** Within the mount: tests only what is stored. */
  readonly storedCheck?: string;
  readonly allowsSlashInName?: boolean;
  /** Shown above the form. */
  readonly note?: string;
}

export const isList = ({ path }: ObjectKind): boolean => path.endsWith('/');

/** Why a name cannot be used, if so: these would address another API path. */
export function nameProblem(
  { allowsSlashInName = false }: Pick<ObjectKind, 'allowsSlashInName'>,
  name: string,
): string | undefined {
  if (name.includes('/') && !allowsSlashInName) return 'Name: must not contain a slash.';
  if (name.split('/').some((part) => /^\.{0,2}$/.test(part))) return 'Name: must not be empty, "." or "..".';
  return undefined;
}
