import { useState } from 'react';
import type { ReactElement } from 'react';
import { Link } from '@tanstack/react-router';
import { useQuery, useQueryClient } from '@tanstack/react-query';
import { ApiError } from '../../../api/api-error.ts';
import { copiesOf } from '../../../api/copies.ts';
import { authoritiesQuery } from '../../../certificates/authorities.ts';
import type { Authority } from '../../../certificates/authorities.ts';
import { constraintsOf } from '../../../certificates/certificate.ts';
import { csrStep, defaultIssuerStep, importStep, signStep } from '../../../engines/pki-plans.ts';
import type { Made } from '../../../engines/pki-plans.ts';
import { useAllMounts } from '../../../engines/use-api-document.ts';
import { Failure } from '../../../parts/failure.tsx';
import { PageHead } from '../../../parts/page-head.tsx';
import { Told } from '../../../parts/told.tsx';
import { Wait } from '../../../parts/wait.tsx';
import { NotThere } from '../../../shell/not-there.tsx';
import { SettingInput } from '../../engines/settings/setting-input.tsx';
import { Warnings } from '../../engines/settings/warnings.tsx';
import { Crumbs } from '../crumbs.tsx';
import { guideSetting } from '../guide-setting.ts';
import { INTERMEDIATE_TTL, KEY_TYPE } from './ca-settings.ts';
import { CONSTRAINTS, constraintTexts, constraintValues, describeConstraints } from './constraints.ts';
import { PlanForm } from './plan-form.tsx';

const EXTERNAL = 'External CA';
const NAME = guideSetting('Common name', {});
const TTL = guideSetting('Lifetime', { format: 'duration', description: "It must end before the signing CA's." });
const UNSUPPORTED =
  'The current certificate has name constraints that Coffer cannot issue, such as directory names. Choose External CA to keep them';
const CERTIFICATE = guideSetting('Signed certificate', {
  description: 'In PEM, followed by its chain. Keep this page open until you have it.',
  'x-vault-displayAttrs': { editType: 'textarea' },
});

/** Gives a PKI mount a new intermediate CA with a new key, and makes it the default issuer. */
export function RotateIntermediate({ mount }: { readonly mount: string }): ReactElement {
  const { data: mounts, error: mountsError } = useAllMounts();
  const pkis = mounts?.filter(({ type }) => type === 'pki').map(({ path }) => path) ?? [];
  const { data: issuers, error, refetch } = useQuery({ ...authoritiesQuery(mount), enabled: pkis.includes(mount) });
  const [warnings, setWarnings] = useState<readonly string[]>();
  if (!mounts) return mountsError ? <Failure error={mountsError} path="sys/mounts" /> : <Wait />;
  if (!pkis.includes(mount)) return <NotThere />;
  return (
    <>
      <Crumbs mount={mount} />
      <PageHead title="New intermediate CA" copies={copiesOf({ path: `${mount}issuers`, does: 'list' })} />
      {!issuers &&
        (error ? <Failure error={error} path={`${mount}issuers`} operation="list" retry={refetch} /> : <Wait />)}
      {issuers && !warnings && (
        <RotationForm
          mount={mount}
          signers={pkis.filter((path) => path !== mount)}
          current={issuers.find(({ isDefault }) => isDefault)}
          done={setWarnings}
        />
      )}
      {warnings && (
        <>
          <p className="read" role="status">
            The new intermediate CA is the default issuer of {mount}.
          </p>
          <Warnings warnings={warnings} />
          <p className="row settings-note">
            <Link className="button primary" to="/engine/$" params={{ _splat: mount }} autoFocus>
              Finish
            </Link>
          </p>
        </>
      )}
    </>
  );
}

interface RotationFormProps {
  readonly mount: string;
  readonly signers: readonly string[];
  /** The default issuer. */
  readonly current: Authority | undefined;
  readonly done: (warnings: readonly string[]) => void;
}

function RotationForm({ mount, signers, current, done }: RotationFormProps): ReactElement {
  const queries = useQueryClient();
  const [replacedId, setReplacedId] = useState(current?.id);
  const [texts, setTexts] = useState({
    ...{ signer: '', name: current?.name ?? '', keyType: 'ec', certificate: '' },
    ttl: INTERMEDIATE_TTL,
  });
  const [limits, setLimits] = useState(() => constraintTexts(current?.certificate));
  const type = (name: string, text: string): void =>
    name in CONSTRAINTS ? setLimits({ ...limits, [name]: text }) : setTexts({ ...texts, [name]: text });
  const isExternal = texts.signer === EXTERNAL;
  const constraints = constraintValues(limits);
  const intermediate = { mount, commonName: texts.name, ttl: texts.ttl, keyType: texts.keyType, constraints };
  const signer = guideSetting('Signed by', {
    enum: [...signers, EXTERNAL],
    description: 'The mount of the parent CA.',
  });
  const validate = async (): Promise<void> => {
    const latest = (await queries.fetchQuery(authoritiesQuery(mount))).find(({ isDefault }) => isDefault);
    if (latest?.id !== replacedId) {
      setReplacedId(latest?.id);
      setLimits(constraintTexts(latest?.certificate));
      throw new ApiError(
        409,
        'Somebody else changed the default issuer. Check its constraints, and submit again to replace it',
      );
    }
    if (!isExternal && latest && constraintsOf(latest.certificate).hasOthers) throw new ApiError(400, UNSUPPORTED);
  };
  const show = ({ csr = '' }: Made): ReactElement => (
    <>
      <Told label="CSR" text={csr} file="intermediate.csr" />
      <SettingInput setting={CERTIFICATE} text={texts.certificate} type={(text) => type('certificate', text)} />
    </>
  );
  const csr = csrStep(intermediate);
  const sign = signStep(intermediate, texts.signer || 'the parent CA');
  const signing = isExternal
    ? [{ ...csr, uses: [...csr.uses, 'signer'] }, importStep(mount, texts.certificate)]
    : [csr, { ...sign, title: `${sign.title}. ${describeConstraints(limits)}` }, importStep(mount)];
  return (
    <>
      {current && (
        <p className="read">
          It replaces <b>{current.name}</b> as the default issuer. That CA stays: its certificates remain valid, it
          keeps publishing its CRL, and roles that name it keep using it. Its name constraints and path length are
          {isExternal
            ? ` not part of the CSR, so have the external CA set them. ${describeConstraints(constraintTexts(current.certificate))}.`
            : ' filled in below.'}{' '}
          Other extensions and subject fields are not copied.
        </p>
      )}
      <PlanForm<string>
        groups={{
          'Intermediate CA': { signer, name: NAME, keyType: KEY_TYPE },
          ...(!isExternal && { Limits: { ttl: TTL, ...CONSTRAINTS } }),
        }}
        texts={{ ...texts, ...limits }}
        type={type}
        steps={[...signing, defaultIssuerStep(mount)]}
        action={isExternal ? 'Generate CSR' : current ? 'Rotate' : 'Create'}
        validate={validate}
        pause={isExternal ? { after: 1, show } : undefined}
        done={done}
      />
    </>
  );
}
