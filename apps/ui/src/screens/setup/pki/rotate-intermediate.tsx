import { useState } from 'react';
import type { ReactElement } from 'react';
import { Link } from '@tanstack/react-router';
import { useQuery, useQueryClient } from '@tanstack/react-query';
import { ApiError } from '../../../api/api-error.ts';
import { copiesOf } from '../../../api/copies.ts';
import { csrStep, defaultIssuerStep, importStep, signStep } from '../../../engines/pki-plans.ts';
import type { Made } from '../../../engines/pki-plans.ts';
import { valueOf } from '../../../engines/setting.ts';
import { useAllMounts } from '../../../engines/use-api-document.ts';
import { Failure } from '../../../parts/failure.tsx';
import { PageHead } from '../../../parts/page-head.tsx';
import { Told } from '../../../parts/told.tsx';
import { Wait } from '../../../parts/wait.tsx';
import { NotThere } from '../../../shell/not-there.tsx';
import { authoritiesQuery } from '../../engines/pki/authorities.tsx';
import { SettingInput } from '../../engines/settings/setting-input.tsx';
import { Warnings } from '../../engines/settings/warnings.tsx';
import { Crumbs } from '../crumbs.tsx';
import { guideSetting } from '../guide-setting.ts';
import { DOMAINS, INTERMEDIATE_TTL, KEY_TYPE } from './ca-settings.ts';
import { PlanForm } from './plan-form.tsx';

const EXTERNAL = 'External CA';
const NAME = guideSetting('Common name', {});
const TTL = guideSetting('Lifetime', { format: 'duration', description: "It must end before the signing CA's." });
const PATH_LENGTH = guideSetting('Maximum path length', {
  description: '0 forbids further CAs below it; -1 sets no limit.',
});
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
  readonly current: { readonly id: string; readonly name: string } | undefined;
  readonly done: (warnings: readonly string[]) => void;
}

function RotationForm({ mount, signers, current, done }: RotationFormProps): ReactElement {
  const queries = useQueryClient();
  const [replacedId, setReplacedId] = useState(current?.id);
  const [texts, setTexts] = useState({
    ...{ signer: '', name: current?.name ?? '', keyType: 'ec', certificate: '' },
    ...{ ttl: INTERMEDIATE_TTL, domains: '', pathLength: '0' },
  });
  const type = (name: string, text: string): void => setTexts({ ...texts, [name]: text });
  const isExternal = texts.signer === EXTERNAL;
  const constraints = { max_path_length: texts.pathLength, permitted_dns_domains: valueOf(DOMAINS, texts.domains) };
  const intermediate = { mount, commonName: texts.name, ttl: texts.ttl, keyType: texts.keyType, constraints };
  const signer = guideSetting('Signed by', {
    enum: [...signers, EXTERNAL],
    description: 'The mount of the parent CA.',
  });
  const validate = async (): Promise<void> => {
    const id = (await queries.fetchQuery(authoritiesQuery(mount))).find(({ isDefault }) => isDefault)?.id;
    setReplacedId(id);
    if (id !== replacedId)
      throw new ApiError(409, 'Somebody else changed the default issuer. Submit again to replace that one');
  };
  const show = ({ csr = '' }: Made): ReactElement => (
    <>
      <Told label="CSR" text={csr} file="intermediate.csr" />
      <SettingInput setting={CERTIFICATE} text={texts.certificate} type={(text) => type('certificate', text)} />
    </>
  );
  const csr = csrStep(intermediate);
  const signing = isExternal
    ? [{ ...csr, uses: [...csr.uses, 'signer'] }, importStep(mount, texts.certificate)]
    : [csr, signStep(intermediate, texts.signer || 'the parent CA'), importStep(mount)];
  return (
    <>
      {current && (
        <p className="read">
          It replaces <b>{current.name}</b> as the default issuer. That CA stays: its certificates remain valid, it
          keeps publishing its CRL, and roles that name it keep using it. Its constraints and other subject fields are
          not copied.
        </p>
      )}
      <PlanForm
        groups={{
          'Intermediate CA': { signer, name: NAME, keyType: KEY_TYPE },
          ...(!isExternal && { Limits: { ttl: TTL, domains: DOMAINS, pathLength: PATH_LENGTH } }),
        }}
        texts={texts}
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
