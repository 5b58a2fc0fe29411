import { useState } from 'react';
import type { ReactElement } from 'react';
import { ApiError } from '../../api/api-error.ts';
import { ask } from '../../api/ask.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import { namespace } from '../../api/namespace.ts';
import { TotpSecret } from '../../parts/totp-secret.tsx';
import { entityTitle } from '../../words/entity.ts';
import { Dialog, Open } from './dialogs.tsx';
import type { Access, Entity, Named, Permitted } from './identity-api.ts';
import { Section, Status, Table } from './layout.tsx';
import { TYPE_NAMES, methodName, useEnforcements, useMethods } from './mfa-api.ts';
import type { Enforcement, Method } from './mfa-api.ts';
import { mountOf } from './search-api.ts';
import type { Data } from '@coffer/api-types';

type NewSecret = Data<'POST identity/mfa/method/totp/admin-generate'>;

const GENERATE = 'identity/mfa/method/totp/admin-generate';
const DESTROY = 'identity/mfa/method/totp/admin-destroy';

/** Why an enforcement applies to logins of an entity; empty if it does not. */
function reasonsOf(enforcement: Enforcement, entity: Entity, groups: readonly Named[]): readonly string[] {
  const { identity_entity_ids: entityIds, auth_method_accessors: accessors, auth_method_types: types } = enforcement;
  return [
    ...([entity.id, ...(entity.merged_entity_ids ?? [])].some((id) => entityIds.includes(id)) ? ['this entity'] : []),
    ...groups.filter(({ id }) => enforcement.identity_group_ids.includes(id)).map(({ name }) => `group ${name}`),
    ...entity.aliases
      .filter((alias) => accessors.includes(alias.mount_accessor) || types.includes(alias.mount_type ?? ''))
      .map((alias) => `logins at ${mountOf(alias)}`),
  ];
}

interface EntityMfaProps {
  readonly entity: Entity;
  readonly access: Permitted<Access | null>;
}

/** Each MFA method: whether the entity is enrolled, and which enforcements require it. */
export function EntityMfa({ entity, access }: EntityMfaProps): ReactElement {
  const [methods, enforcements] = [useMethods(), useEnforcements()];
  const [secret, setSecret] = useState<NewSecret>();
  const { groups = [], enrolled_mfa_method_ids: enrolled } = access.query.data ?? {};
  const listed = methods.query.data ?? [];
  // Methods of a parent namespace, and all of them for a token that may not list methods.
  const unlisted = (enrolled ?? []).filter((id) => !listed.some((method) => method.id === id));
  const rows = [...listed, ...unlisted.map((id): Method => ({ id, name: '', type: 'totp' }))];
  const requiredBy = ({ id }: Method): string | undefined =>
    enforcements.query.data
      ?.filter(({ mfa_method_ids: ids }) => ids.includes(id))
      .flatMap((enforcement) => {
        const reasons = reasonsOf(enforcement, entity, groups);
        return reasons.length > 0 ? `${enforcement.name} (${reasons.join(', ')})` : [];
      })
      .join('; ');
  return (
    <Section title="MFA">
      {[access, methods, enforcements].map((part) => (
        <Status key={part.path} of={part} />
      ))}
      {enrolled && (methods.query.data !== undefined || rows.length > 0) && (
        <Table columns={['Method', 'Enrollment', 'Enforced by', 'Actions']} empty="This namespace has no MFA methods.">
          {rows.map((method) => (
            <MethodRow
              key={method.id}
              entity={entity}
              method={method}
              isEnrolled={enrolled.includes(method.id)}
              requiredBy={requiredBy(method) ?? 'Unknown'}
              showSecret={setSecret}
            />
          ))}
        </Table>
      )}
      {namespace() !== '' && <p className="foot">Enforcements of parent namespaces apply too, and are not listed.</p>}
      {secret && (
        <div className="form">
          <p className="read">The TOTP secret is shown only until you leave this page. The user scans the QR code.</p>
          <TotpSecret url={secret.url} barcode={secret.barcode} />
        </div>
      )}
    </Section>
  );
}

interface MethodRowProps {
  readonly entity: Entity;
  readonly method: Method;
  readonly isEnrolled: boolean;
  readonly requiredBy: string;
  readonly showSecret: (secret: NewSecret | undefined) => void;
}

function MethodRow({ entity, method, isEnrolled, requiredBy, showSecret }: MethodRowProps): ReactElement {
  const { may } = useCapabilities([GENERATE, DESTROY]);
  const name = methodName(method);
  const fields = { method_id: method.id, entity_id: entity.id };
  const isTotp = method.type === 'totp';
  const enroll = async (): Promise<void> => {
    const data = (await ask('POST identity/mfa/method/totp/admin-generate', fields))?.data;
    if (!data) throw new ApiError(409, 'The entity is already enrolled');
    showSecret(data);
  };
  const reset = async (): Promise<void> => {
    await ask('POST identity/mfa/method/totp/admin-destroy', fields);
    showSecret(undefined);
  };
  return (
    <tr>
      <th scope="row">{name}</th>
      <td>{isTotp ? (isEnrolled ? 'Enrolled' : 'Not enrolled') : `Managed in ${TYPE_NAMES[method.type]}`}</td>
      <td>{requiredBy || 'None'}</td>
      <td>
        <span className="row">
          {isTotp && !isEnrolled && may(GENERATE, 'update') && (
            <Open text="Enroll" of={`in ${name}`} className="link">
              <Dialog
                title={`Enroll ${entityTitle(entity)}?`}
                action="Generate secret"
                done={`Enrolled ${entityTitle(entity)}`}
                act={enroll}
              >
                <p>This generates a TOTP secret for {name}. It is shown once, for you to hand to the user.</p>
              </Dialog>
            </Open>
          )}
          {isEnrolled && may(DESTROY, 'update') && (
            <Open text="Reset" of={name} className="link bad">
              <Dialog
                title={`Reset MFA of ${entityTitle(entity)}?`}
                action="Delete secret"
                takesAway
                done={`Deleted the TOTP secret of ${entityTitle(entity)}`}
                act={reset}
              >
                <p>
                  The passcodes of the user&apos;s authenticator for {name} stop working. The user must enroll again.
                </p>
              </Dialog>
            </Open>
          )}
        </span>
      </td>
    </tr>
  );
}
