import { useState } from 'react';
import type { ReactElement } from 'react';
import { useCapabilities } from '../../../api/capabilities.ts';
import { ask, askData } from '../../../api/ask.ts';
import { unseenChange, writeAfterCheck } from '../../../api/unseen-change.ts';
import { LongTable } from '../../../parts/long-table.tsx';
import { Question } from '../../../parts/question.tsx';
import { moment } from '../../../words/time.ts';
import { allowedFrom, allowsSameVersions, versionsOf } from './transit-key.ts';
import type { KeyVersion, TransitKey } from './transit-key.ts';

interface KeyVersionsProps {
  readonly mount: string;
  readonly name: string;
  readonly transitKey: TransitKey;
}

/** The versions of a key: a new one is made here, and old ones are refused. */
export function KeyVersions({ mount, name, transitKey }: KeyVersionsProps): ReactElement {
  const [path, key] = [`${mount}keys/${name}`, { transit: mount, name }];
  const [rotate, config] = [`${path}/rotate`, `${path}/config`];
  const { may } = useCapabilities([rotate, config]);
  const [isRotating, setRotating] = useState(false);
  const [least, setLeast] = useState<number>();
  const versions = new Map(versionsOf(transitKey).map((version) => [String(version.number), version]));
  const next = String(transitKey.latest_version + 1);
  return (
    <>
      <h2>
        Versions
        {may(rotate, 'update') && !transitKey.soft_deleted && (
          <button type="button" className="link" onClick={() => setRotating(true)}>
            Rotate
          </button>
        )}
      </h2>
      <LongTable
        names={[...versions.keys()]}
        head={
          <>
            <th>Version</th>
            <th>Created</th>
            <th>Operations</th>
            <th>
              <span className="hide">Action</span>
            </th>
          </>
        }
        row={(number) => (
          <VersionRow
            version={versions.get(number)}
            transitKey={transitKey}
            allowFrom={may(config, 'update') ? setLeast : undefined}
          />
        )}
      />
      {isRotating && (
        <Question
          title={`Rotate the key ${name}?`}
          action="Rotate"
          act={() => askData('POST {transit}/keys/{name}/rotate', key)}
          done={({ latest_version: latest }) => `Rotated: version ${String(latest)} is the latest.`}
          close={() => setRotating(false)}
        >
          <p>Version {next} is used for new operations. Ciphertexts and signatures from earlier versions stay valid.</p>
        </Question>
      )}
      {least !== undefined && (
        <AllowQuestion
          mount={mount}
          name={name}
          transitKey={transitKey}
          least={least}
          close={() => setLeast(undefined)}
        />
      )}
    </>
  );
}

interface AllowQuestionProps extends KeyVersionsProps {
  readonly least: number;
  readonly close: () => void;
}

function AllowQuestion({ mount, name, transitKey, least, close }: AllowQuestionProps): ReactElement {
  // A refresh behind the dialog must not turn a question about disabling into one about allowing.
  const [seen] = useState(transitKey);
  const key = { transit: mount, name };
  const disables = least > seen.min_decryption_version;
  const allow = (): Promise<unknown> =>
    writeAfterCheck(
      async (options) => {
        if (!allowsSameVersions(seen, await askData('GET {transit}/keys/{name}', key, options)))
          throw unseenChange('key');
      },
      (headers) => ask('POST {transit}/keys/{name}/config', { ...key, ...allowedFrom(seen, least) }, { headers }),
    );
  return (
    <Question
      title={`Allow version ${String(least)} and newer of ${name}?`}
      action="Allow"
      takesAway={disables}
      act={allow}
      done={`Allowed version ${String(least)} and newer.`}
      close={close}
    >
      <p>
        {disables
          ? 'Ciphertexts and signatures from older versions are rejected immediately. You can allow them again later.'
          : 'Ciphertexts and signatures from these versions are accepted again.'}
      </p>
    </Question>
  );
}

interface VersionRowProps {
  readonly version: KeyVersion | undefined;
  readonly transitKey: TransitKey;
  /** Undefined: the session may not change it. */
  readonly allowFrom: ((version: number) => void) | undefined;
}

function VersionRow({ version, transitKey, allowFrom }: VersionRowProps): ReactElement | null {
  if (!version) return null;
  const { number, state, made } = version;
  const [newest, older] = transitKey.supports_encryption ? ['Encrypts', 'Decrypts'] : ['Signs', 'Verifies'];
  const isLeast = number === transitKey.min_decryption_version;
  return (
    <tr>
      <th scope="row">{number}</th>
      <td>{made === undefined ? '–' : moment(made)}</td>
      <td>{state === 'refused' ? 'Disabled' : state === 'newest' ? newest : older}</td>
      <td className="n">
        {allowFrom && !isLeast && (
          <button
            type="button"
            className="link"
            aria-label={
              state === 'refused'
                ? `Allow this version and newer, ${String(number)}`
                : `Disable older versions, before ${String(number)}`
            }
            onClick={() => allowFrom(number)}
          >
            {state === 'refused' ? 'Allow this version and newer' : 'Disable older versions'}
          </button>
        )}
      </td>
    </tr>
  );
}
