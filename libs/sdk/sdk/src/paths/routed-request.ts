/* A request as the checks of its parameters see it. */
import type { Field } from '../fields/field.ts';
import type { KnownField } from '../fields/ignored-parameter.ts';
import { subjectOf } from '../fields/limit-subject.ts';
import type { JsonObject, Request } from '../request.ts';
import { isBodyOperation, usesField } from './field-use.ts';
import type { OperationDeclaration, PathDeclaration } from './path.ts';

/** The mount of a request. Its other paths tell where a limit belongs. */
export interface RoutedMount {
  /** Such as `auth/jwt/`. Empty where it is unknown, as in an external plugin. */
  readonly prefix: string;
  readonly paths: readonly PathDeclaration[];
}

/** A request, with the declarations of its route. */
export interface RoutedRequest extends Pick<Request, 'operation' | 'data' | 'ignored'> {
  readonly mount: RoutedMount;
  readonly path: PathDeclaration;
  readonly declared: OperationDeclaration<never, PathDeclaration['fields']>;
  readonly captures: Readonly<Record<string, string>>;
  /** Whether the handler gets the parameters that the path does not declare. */
  readonly takesUndeclared: boolean;
}

/** Whether the paths of the mount belong to many unrelated features, and issue nothing with the mount's TTLs. */
export const isSharedMount = ({ prefix }: RoutedMount): boolean => prefix === 'sys/' || prefix === 'identity/';

/** Other reads neither change nor issue anything, so most protections mean nothing to them. */
export const hasEffects = ({ operation, declared }: RoutedRequest): boolean =>
  operation === 'delete' || isBodyOperation(operation) || declared.runs === 'active';

/** Whether the field takes effect in this operation. */
export const isUsed = (
  { path, operation }: Pick<RoutedRequest, 'path' | 'operation'>,
  field: Field<unknown>,
): boolean => (field.noEffect ?? field.rejected) === undefined && usesField(path, operation, field);

/** Whether the request writes to a stored object. Clients send dummy bodies to actions, such as a rotation. */
export function writesObject({ path, operation }: Pick<RoutedRequest, 'path' | 'operation'>): boolean {
  if (!isBodyOperation(operation) || path.target === false || path.streamedBody) return false;
  const { read } = path.operations;
  return (path.target ?? path.exists) !== undefined || (read !== undefined && (read.runs ?? 'any') === 'any');
}

/** Where the operation takes its parameters from, for messages. */
export const parameterPlace = ({ operation, path }: RoutedRequest): string =>
  isBodyOperation(operation) && !path.streamedBody ? 'the top level of the body' : 'the query string';

/** The options that a map has, if it declares them. */
export const optionsOf = (field: Field<unknown>): Field<unknown>['members'] => field.members ?? field.knownOptions;

/** The value, if it is a JSON object. */
export const objectIn = (value: unknown): JsonObject | undefined =>
  typeof value === 'object' && value !== null && !Array.isArray(value) ? (value as JsonObject) : undefined;

/** The path's fields, followed by the members of its maps of options. */
export function knownFields(request: RoutedRequest): readonly KnownField[] {
  const { path, captures, data } = request;
  const fields: KnownField[] = [];
  const members: KnownField[] = [];
  for (const [name, declared] of Object.entries(path.fields)) {
    const limit = { name, declared, subject: subjectOf(name) };
    if (Object.hasOwn(captures, name)) {
      fields.push({ ...limit, place: 'the path', sent: captures[name] });
    } else if (isUsed(request, declared)) {
      const names = [name, ...(declared.aliases ?? []), declared.newerName];
      const sentAs = names.find((one) => one !== undefined && Object.hasOwn(data, one));
      const sent = sentAs === undefined ? undefined : data[sentAs];
      fields.push({ ...limit, place: parameterPlace(request), sent });
      for (const [member, option] of Object.entries(optionsOf(declared) ?? {})) {
        const inner = { name: member, declared: option, subject: subjectOf(member) };
        members.push({ ...inner, place: `the map ${name}`, sent: objectIn(sent)?.[member] });
      }
    } else if (hasEffects(request)) {
      fields.push({ ...limit, place: undefined, sent: undefined });
    }
  }
  return [...fields, ...members];
}

/** Those of the known fields that a client can set in this request. */
export const settableFields = (fields: readonly KnownField[]): readonly KnownField[] =>
  fields.filter(({ place }) => place !== undefined && place !== 'the path');
