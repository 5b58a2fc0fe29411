import type { SinceFormat } from '../paths/since-format.ts';
import type { Operation } from '../request.ts';

/** How a value is coerced, as Vault's field types do it (see `coerce.ts`). */
export type FieldKind =
  | 'string'
  | 'lower-case-string'
  | 'name'
  | 'int'
  | 'float'
  | 'bool'
  /** "1h", 3600 and "3600" are 3600 (seconds). */
  | 'duration'
  /** As `duration`, but may be negative. */
  | 'signed-duration'
  /** A list of texts; "a,b" is split. */
  | 'comma-strings'
  | 'comma-ints'
  | 'strings'
  | 'slice'
  | 'map'
  /** A map of texts, also from ["k=v", …] or "k=v". */
  | 'key-values'
  | 'time'
  | 'any';

/**
 * Which texts are one. `folded`: those that differ by case or by how letters are composed (`foldName`). `policy-name`:
 * those that tokens take for the same policy (`policyName`). `cidr`: blocks of the same addresses; declare `asWritten`
 * besides. `duration`: `1h` and `3600`, of a field that is no `duration` itself. `folder`: paths with and without
 * slashes at their ends. `pairs`: a map of texts as JSON or as `a=b,c=d`. `policy-text`: a policy as it is, in base64,
 * or with escapes for letters. `base64`: encodings of the same bytes. `statements`: the forms that `statementsOf`
 * reads; declare `asWritten` besides.
 */
export type Spelling =
  | 'folded'
  | 'cidr'
  | 'policy-name'
  | 'duration'
  | 'folder'
  | 'pairs'
  | 'policy-text'
  | 'base64'
  | 'statements'
  | NameSpelling;

const NAME_SPELLINGS = ['host', 'url', 'other-name', 'principal'] as const;

/**
 * Names in other systems, which the handler gets as they were written. `host`: host names, email addresses and IP
 * addresses (`canonicalHostName`). `url`: URLs and `host:port` (`canonicalUrl`). `other-name`: custom SANs of
 * certificates. `principal`: SSH users and hosts, which a rule allows only as it writes them, and denies in every form.
 */
export type NameSpelling = (typeof NAME_SPELLINGS)[number];

/** Whether a field holds names in other systems. */
export const isNameSpelling = (spelling: Spelling | undefined): spelling is NameSpelling =>
  NAME_SPELLINGS.some((name) => name === spelling);

/** For `itemsMax`: ids of entities or groups, of which there are many, and which nobody compares with patterns. */
export const IDS_MAX = 100_000;

export interface FieldOptions<D> {
  readonly default?: D;
  /** Shown in OpenAPI; not enforced (as in Vault): the handler says what is missing. */
  readonly required?: boolean;
  /**
   * Of reads and lists: OpenAPI has it in their query, and not in the body of writes. `too`: in both. Paths without
   * writes need not say it.
   */
  readonly inQuery?: true | 'too';
  /**
   * The operations that use it (`update` includes `create`); the others warn when it is sent. Default: writes use the
   * fields of the body, reads and lists those of the query (see `inQuery`), and a delete none, unless it is the path's
   * only operation.
   */
  readonly usedBy?: readonly Operation[];
  /** Said in help and OpenAPI. */
  readonly deprecated?: boolean;
  /**
   * Why a field of Vault's API does nothing here. A value other than the zero value or the default draws a warning
   * with this reason, or 400 if the field is a `protection`.
   */
  readonly noEffect?: string;
  /** As `noEffect`, but the request fails with 400: nobody must count on what the field promises. */
  readonly rejected?: string;
  /**
   * A request that would ignore a protection is rejected: if the field is misplaced, misspelt or sent twice, or the
   * operation does not use it. A `limit` restricts access, a lifetime or the reach of a setting. A `safety-option`
   * prevents or narrows what a destructive operation does, and must not be empty either. Declare it only where
   * `protectionOf` derives the wrong kind from the field's name and other options.
   */
  readonly protection?: 'limit' | 'safety-option' | 'none';
  /**
   * The data format that added it. The zero value and the default need none, since clients send them for what the user
   * left out. Ignored in an external plugin.
   */
  readonly sinceFormat?: SinceFormat;
  /**
   * Never shown: masked in forms, HMACed in the audit log whatever the mount is tuned to. `false`: its name sounds like
   * a secret's, but it is none. Approvers see such a field, or a map, only with `false`.
   */
  readonly secret?: boolean;
  /** Shown in OpenAPI; not enforced (as in Vault): the handler refuses what it cannot use. */
  readonly allowedValues?: readonly unknown[];
  /** Other names under which clients send it. */
  readonly aliases?: readonly string[];
  /**
   * Of an older name, or another form, that is a field of its own: the newer one. What a policy says of either holds
   * for both.
   */
  readonly newerName?: string;
  /**
   * Another field whose effect this one can have, such as `common_name` for `alt_names`. The values that a policy
   * denies there are denied here. Those that it allows there hold here, unless it names this field.
   */
  readonly alsoLimitedBy?: string;
  /**
   * Beside `newerName` or `alsoLimitedBy`, of what does not show the other's value, as a hash or a pattern: who denies
   * any value of the other denies all of this.
   */
  readonly opaque?: boolean;
  /**
   * The field of a map that may hold this one instead: `config` for `config.options`. What a policy says of this holds
   * there, too.
   */
  readonly alsoIn?: string;
  /** Of a map: members that are parameters of another path. A policy that names one restricts it here, too. */
  readonly members?: Fields;
  /** Of a map of options that has no `members`: those that the handler reads. Policies do not know them. */
  readonly knownOptions?: Fields;
  /**
   * Of a list of objects that each stand for one request: the fields that an item has in place of the request's.
   * Policies check each item as they would check that request.
   */
  readonly batchOf?: readonly string[];
  /**
   * The text is a JSON object, such as a key file, and the handler reads keys only from its members. The check of PEM
   * applies to the decoded members, since the text has their line breaks escaped.
   */
  readonly jsonText?: boolean;
  /** The handler only compares or hashes the text, and reads no key from it. So the check of PEM does not apply. */
  readonly onlyCompared?: boolean;
  /**
   * Of a string: the handler and policies get it without the newline that a file ends with. `definePath` sets it for
   * names of tokens, keys and IDs. Never declare it for a password, whose newline may be meant.
   */
  readonly oneLine?: boolean;
  /** Of a stored default or maximum TTL: the mount's applies while it is unset or 0. */
  readonly defaultsToMount?: boolean;
  /** Of a limit: the fields with which it may not hold, as a period renews a token beyond its maximum TTL. */
  readonly overriddenBy?: readonly string[];
  /** How many texts a list may have; 10,000 if left out. */
  readonly itemsMax?: number;
  /** Of a time: an empty text stands for 0, which is no time. Otherwise it is rejected. */
  readonly clearable?: boolean;
  /** Groups of values that do the same: who denies one denies the others. Who allows one allows no other. */
  readonly sameValues?: readonly (readonly unknown[])[];
  /** Another field may say that the text is base64. A rule that denies a text then also denies its encodings. */
  readonly mayBeBase64?: boolean;
  /** The handler splits the text at commas. A rule must then allow each item, so that a `*` matches no further ones. */
  readonly commaSeparated?: boolean;
  /** Of a `host` that may also be a user's name, such as `john.doe`. A rule allows it only as it is written. */
  readonly mayNameUser?: boolean;
  /**
   * Policies judge the one spelling, and the handler gets it; as a part of the path, so do audit devices, leases and
   * all others. Whoever folds names without declaring it lets a capital letter slip by a rule: the contract of engines
   * looks for that.
   */
  readonly spelling?: Spelling;
  /** The handler gets the name as it was sent, to show it so later. It must compare by the function of the spelling. */
  readonly asWritten?: boolean;
  /**
   * A part of the path that is a word: letters, digits, `_`, `-` and `.`, beginning and ending with none of the latter
   * two. A request with another text there is of no path.
   */
  readonly word?: boolean;
  /**
   * What forms show, by OpenAPI: a label, a group of fields, a kind of input (`textarea`, `file`), a hint. A list whose
   * texts have lines or commas themselves is a `textarea`: forms take others apart.
   */
  readonly display?: {
    readonly name?: string;
    readonly group?: string;
    readonly editType?: string;
    readonly value?: unknown;
  };
}

/** One field of a path. `T` is what the handler gets: undefined where it was not sent and has no default. */
export interface Field<T> extends FieldOptions<unknown> {
  readonly kind: FieldKind;
  readonly description: string;
  /** For the compiler only. */
  readonly type?: T;
}

export type Fields = Readonly<Record<string, Field<unknown>>>;

/** What handlers get. */
export type FieldValues<F extends Fields> = { readonly [K in keyof F]: F[K] extends Field<infer T> ? T : never };

type Make<V> = {
  <const O extends FieldOptions<V> & { readonly default: V }>(description: string, options: O): Field<V>;
  (description: string, options?: FieldOptions<V>): Field<V | undefined>;
};

function make<V>(kind: FieldKind): Make<V> {
  return ((description: string, options: FieldOptions<V> = {}) =>
    Object.freeze({ ...options, kind, description })) as Make<V>;
}

/** Declares fields: `field.duration('How long …', { default: 0 })`. */
export const field = {
  /** A part of the path; always there. */
  name: (description: string, options: FieldOptions<string> = {}): Field<string> =>
    Object.freeze({ ...options, kind: 'name', description }),
  string: make<string>('string'),
  /** A text whose case does not matter. */
  lowerCaseString: ((description: string, options: FieldOptions<string> = {}) =>
    make<string>('lower-case-string')(description, { spelling: 'folded', ...options })) as Make<string>,
  int: make<number>('int'),
  float: make<number>('float'),
  bool: make<boolean>('bool'),
  duration: make<number>('duration'),
  signedDuration: make<number>('signed-duration'),
  commaStrings: make<readonly string[]>('comma-strings'),
  commaInts: make<readonly number[]>('comma-ints'),
  strings: make<readonly string[]>('strings'),
  slice: make<readonly unknown[]>('slice'),
  map: make<Readonly<Record<string, unknown>>>('map'),
  keyValues: make<Readonly<Record<string, string>>>('key-values'),
  /** Milliseconds since 1970, from RFC 3339 or seconds. */
  time: make<number>('time'),
  any: make<unknown>('any'),
} as const;
