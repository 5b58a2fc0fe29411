import pg from 'pg';
import type { Client, QueryResult } from 'pg';

/** Grants on objects of one kind, which one statement can revoke. */
export interface Grants {
  /** The statement up to `ON`. */
  readonly action: string;
  /** `TABLE`, `SCHEMA`, … */
  readonly kind: string;
  /** Quoted by the server. One empty name for default privileges. */
  readonly objects: readonly string[];
}

const DEPENDENCIES = `pg_shdepend d
  WHERE d.refclassid = 'pg_authid'::regclass AND d.refobjid = (SELECT oid FROM pg_roles WHERE rolname = $1)`;
const THIS_DATABASE = '(SELECT oid FROM pg_database WHERE datname = current_database())';

const IS_GRANTED = `
SELECT EXISTS (SELECT FROM ${DEPENDENCIES} AND d.deptype IN ('a', 'r')) AS "isGranted" FROM pg_roles WHERE rolname = $1`;

/** Catalogs are compared by name, since older servers lack some. Shared objects have the database 0. */
const GRANTS = `
SELECT action, kind, array_agg(DISTINCT object) AS objects FROM (
  SELECT
    CASE
      WHEN a.oid IS NOT NULL THEN format('ALTER DEFAULT PRIVILEGES FOR ROLE %s%s REVOKE ALL', a.defaclrole::regrole,
        ' IN SCHEMA ' || nullif(a.defaclnamespace, 0)::regnamespace::text)
      WHEN d.objsubid <> 0 THEN format('REVOKE ALL (%s)',
        (SELECT quote_ident(attname) FROM pg_attribute WHERE attrelid = d.objid AND attnum = d.objsubid))
      ELSE 'REVOKE ALL'
    END AS action,
    CASE d.classid::regclass::text
      WHEN 'pg_class' THEN CASE o.type WHEN 'sequence' THEN 'SEQUENCE' ELSE 'TABLE' END
      WHEN 'pg_proc' THEN CASE o.type WHEN 'procedure' THEN 'PROCEDURE' ELSE 'FUNCTION' END
      WHEN 'pg_type' THEN 'TYPE'
      WHEN 'pg_namespace' THEN 'SCHEMA'
      WHEN 'pg_database' THEN 'DATABASE'
      WHEN 'pg_tablespace' THEN 'TABLESPACE'
      WHEN 'pg_language' THEN 'LANGUAGE'
      WHEN 'pg_largeobject' THEN 'LARGE OBJECT'
      WHEN 'pg_foreign_data_wrapper' THEN 'FOREIGN DATA WRAPPER'
      WHEN 'pg_foreign_server' THEN 'FOREIGN SERVER'
      WHEN 'pg_parameter_acl' THEN 'PARAMETER'
      WHEN 'pg_default_acl' THEN CASE a.defaclobjtype
        WHEN 'r' THEN 'TABLES' WHEN 'S' THEN 'SEQUENCES' WHEN 'f' THEN 'FUNCTIONS'
        WHEN 'T' THEN 'TYPES' WHEN 'n' THEN 'SCHEMAS' WHEN 'L' THEN 'LARGE OBJECTS' END
    END AS kind,
    CASE d.classid::regclass::text
      WHEN 'pg_default_acl' THEN ''
      WHEN 'pg_parameter_acl' THEN quote_ident(o.identity)
      ELSE o.identity
    END AS object
  FROM (SELECT * FROM ${DEPENDENCIES} AND d.deptype = 'a' AND d.dbid IN (0, ${THIS_DATABASE})) d
  CROSS JOIN LATERAL pg_identify_object(d.classid, d.objid, 0) o
  LEFT JOIN pg_default_acl a ON d.classid = 'pg_default_acl'::regclass AND a.oid = d.objid
) found
WHERE kind IS NOT NULL AND object IS NOT NULL
GROUP BY action, kind`;

/** As `DROP OWNED` does it: a policy for this role alone is dropped. */
const POLICIES = `
SELECT CASE WHEN others IS NULL THEN 'DROP POLICY ' || policy ELSE format('ALTER POLICY %s TO %s', policy, others) END
  AS statement
FROM (
  SELECT format('%I ON %s', p.polname, p.polrelid::regclass) AS policy,
    (SELECT string_agg(r::regrole::text, ', ') FROM unnest(p.polroles) r WHERE r <> d.refobjid) AS others
  FROM pg_policy p, ${DEPENDENCIES} AND d.deptype = 'r' AND d.dbid = ${THIS_DATABASE} AND d.objid = p.oid
) found`;

const GROUPS = `
SELECT DISTINCT g.rolname AS name
FROM pg_auth_members m JOIN pg_roles g ON g.oid = m.roleid JOIN pg_roles r ON r.oid = m.member
WHERE r.rolname = $1`;

const OTHER_DATABASES = `
SELECT DISTINCT b.datname AS name
FROM pg_database b, ${DEPENDENCIES} AND d.deptype = 'a' AND d.dbid = b.oid AND b.datname <> current_database()`;

/** Whether a grant or a policy names a role; undefined where there is no such role. */
export async function isGranted(client: Client, name: string): Promise<boolean | undefined> {
  return (await rowsOf<{ readonly isGranted: boolean }>(client, IS_GRANTED, name))[0]?.isGranted;
}

/** What a role was granted in the session's database, and on objects that all databases share. */
export function grantsOf(client: Client, name: string): Promise<readonly Grants[]> {
  return rowsOf<Grants>(client, GRANTS, name);
}

/** The statement that revokes grants, and those that the role passed on. */
export const revocationOf = ({ action, kind, objects }: Grants, name: string): string =>
  `${action} ON ${kind} ${objects.join(', ')} FROM ${pg.escapeIdentifier(name)} CASCADE`;

/** Statements that remove a role from row security policies. */
export async function policyRemovals(client: Client, name: string): Promise<readonly string[]> {
  return (await rowsOf<{ readonly statement: string }>(client, POLICIES, name)).map(({ statement }) => statement);
}

/** The roles that a role is a member of. */
export const groupsOf = (client: Client, name: string): Promise<readonly string[]> => namesBy(client, GROUPS, name);

/** The other databases in which a role has grants. */
export const otherDatabasesOf = (client: Client, name: string): Promise<readonly string[]> =>
  namesBy(client, OTHER_DATABASES, name);

async function namesBy(client: Client, query: string, role: string): Promise<readonly string[]> {
  return (await rowsOf<{ readonly name: string }>(client, query, role)).map(({ name }) => name);
}

/**
 * Queries the catalog about the role `$1`. With the session's own search path, a function or operator that a user
 * created in `public` could run with our rights.
 */
async function rowsOf<R extends object>(client: Client, query: string, role: string): Promise<readonly R[]> {
  const filled = query.replaceAll('$1', () => pg.escapeLiteral(role));
  const results: unknown = await client.query(`SET LOCAL search_path = pg_catalog, pg_temp; ${filled}`);
  return (results as readonly [QueryResult, QueryResult<R>])[1].rows;
}
