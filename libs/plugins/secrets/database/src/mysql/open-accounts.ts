/** Finds accounts that creation statements leave without authentication. MySQL lets anybody log in to those. */

const QUOTED = /'((?:[^'\\]|\\.|'')*)'|"((?:[^"\\]|\\.|"")*)"|`([^`]*)`/gs;
const EMPTY = '<empty>';

const CREATE_USER = /^CREATE (?:OR REPLACE )?USER (?:IF NOT EXISTS )?/i;
/** The options after the list of accounts, some of which are lists themselves. */
const OPTIONS = / (?:DEFAULT ROLE|REQUIRE|WITH MAX_\w+) .*/i;
const NEEDS_CERTIFICATE = /\bREQUIRE (?:.* )?(?:SUBJECT|ISSUER|X509)\b/i;
/** A plugin that checks passwords has an empty one unless it is given one. */
const NO_PASSWORD = new RegExp(
  `${EMPTY}|\\bIDENTIFIED (?:WITH|VIA) (?:mysql_(?:native|old)|caching_sha2|sha256)_password\\b(?! (?:BY|AS|USING)\\b)`,
  'i',
);

/** Makes each quoted text one word, so that only keywords and punctuation of the statement itself remain. */
function withoutQuoting(code: string): string {
  const unquoted = code.replace(QUOTED, (_text, single?: string, double?: string, backticks?: string) => {
    const content = single ?? double ?? backticks ?? '';
    return content === '' ? EMPTY : content.replace(/[^\w{}%.-]/g, '_');
  });
  return unquoted.replaceAll('{{username}}', '{{name}}').replace(/\s+/g, ' ').replace(/ ?@ ?/g, '@');
}

const withHost = (account: string): string => (account.includes('@') ? account : `${account}@%`);

function authenticates(clause: string): boolean {
  const hasMethod = /\bIDENTIFIED\b|^SET PASSWORD\b/i.test(clause) && !NO_PASSWORD.test(clause);
  return hasMethod || NEEDS_CERTIFICATE.test(clause);
}

/** Whether a statement other than `CREATE USER` gives the account its authentication. */
function protects(statement: string, account: string): boolean {
  if (CREATE_USER.test(statement)) return false;
  // A procedure may do anything with the password.
  if (!/^(?:ALTER USER|SET PASSWORD|GRANT)\b/i.test(statement)) return statement.includes('{{password}}');
  const namesAccount = statement.split(/[ ,=]/).some((word) => withHost(word) === account);
  return namesAccount && authenticates(statement);
}

/**
 * See `DriverType.openAccountFault`. Dynamic SQL and the bodies of procedures are not analysed.
 *
 * @param code statements without their comments
 */
export function openAccountFault(code: readonly string[]): string | undefined {
  const statements = code.flatMap((text) => withoutQuoting(text).split(';')).map((statement) => statement.trim());
  const unlocks = statements.some((statement) => /\bACCOUNT UNLOCK\b/i.test(statement));
  for (const statement of statements) {
    const staysLocked = !unlocks && /\bACCOUNT LOCK\b/i.test(statement);
    if (!CREATE_USER.test(statement) || NEEDS_CERTIFICATE.test(statement) || staysLocked) continue;
    for (const clause of statement.replace(CREATE_USER, '').replace(OPTIONS, '').split(',')) {
      const [name = ''] = clause.trim().split(' ');
      const account = withHost(name);
      if (authenticates(clause) || statements.some((other) => protects(other, account))) continue;
      return (
        `${account} has no authentication, so anybody could log in: add IDENTIFIED BY '{{password}}', ` +
        "an authentication plugin, or REQUIRE SUBJECT '{{subject}}'"
      );
    }
  }
  return undefined;
}
