import { useState } from 'react';
import type { ReactElement } from 'react';
import { matchesName } from '@coffer/kernel/printed-name';
import { sentenceOf } from '../../api/api-error.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import { copiesOf } from '../../api/copies.ts';
import { nowMs } from '../../clock.ts';
import { ChoiceBar } from '../../parts/choice-bar.tsx';
import { Failure } from '../../parts/failure.tsx';
import { Incomplete } from '../../parts/incomplete.tsx';
import { PageHead } from '../../parts/page-head.tsx';
import { Question } from '../../parts/question.tsx';
import { Search } from '../../parts/search.tsx';
import { Wait } from '../../parts/wait.tsx';
import { useSession } from '../../session/session.ts';
import { noMatch } from '../../words/searched.ts';
import { count, lasts, listed, moment } from '../../words/time.ts';
import { revoke, revokeAll, useHeld } from './sessions-api.ts';
import type { Held } from './sessions-api.ts';

const KINDS = { All: undefined, Sessions: 'session', Leases: 'lease' } as const;
type KindName = keyof typeof KINDS;
const KIND_NAMES = Object.keys(KINDS) as readonly KindName[];
const isOf = (held: Pick<Held, 'kind'>, name: KindName): boolean =>
  KINDS[name] === undefined || held.kind === KINDS[name];
const isFound = ({ id, holder, givenBy }: Held, word: string): boolean =>
  `${holder} ${givenBy}`.toLowerCase().includes(word) || matchesName(holder, word) || id.toLowerCase() === word;
const REVOKE = { session: 'auth/token/revoke-accessor', lease: 'sys/leases/revoke' } as const;
const SHOWN_MAX = 150;

/** Revokes entries. @returns what to announce @throws ApiError if a single one was not revoked */
async function end(leaving: readonly Held[]): Promise<string> {
  const [one, ...others] = leaving;
  if (one && others.length === 0) {
    await revoke(one);
    return 'Revoked.';
  }
  const failures = await revokeAll(leaving);
  const ended = String(leaving.length - failures.length);
  if (failures.length === 0) return `Revoked ${ended}.`;
  return `Revoked ${ended} of ${String(leaving.length)}. ${sentenceOf(failures[0])}`;
}

/** All sessions and leases: their holders, and when they end. */
export function Sessions(): ReactElement {
  const { data, error, isPending } = useHeld();
  const { data: own } = useSession();
  const { may } = useCapabilities(Object.values(REVOKE));
  const [query, setQuery] = useState('');
  const [kind, setKind] = useState<KindName>('All');
  const [leaving, setLeaving] = useState<readonly Held[]>([]);
  const word = query.trim().toLowerCase();
  const found = (data?.held ?? []).filter((held) => isFound(held, word));
  const shown = found.filter((held) => isOf(held, kind));
  const mayEnd = (held: Held): boolean => may(REVOKE[held.kind], 'update') && held.id !== own?.accessor;
  const all = shown.filter(mayEnd);
  return (
    <>
      <PageHead
        title="Sessions and leases"
        copies={copiesOf({ path: 'auth/token/accessors/', does: 'list', needsSudo: true })}
      />
      <div className="bar">
        <Search label="Search by holder or issuing path" text={query} type={setQuery} />
        <ChoiceBar
          label="Show"
          choices={KIND_NAMES}
          chosen={kind}
          choose={setKind}
          countOf={(name) =>
            !data || data.partial.some((kind) => isOf({ kind }, name))
              ? undefined
              : found.filter((held) => isOf(held, name)).length
          }
        />
        {word !== '' && all.length > 1 && (
          <button type="button" className="button" onClick={() => setLeaving(all)}>
            Revoke these {all.length}
          </button>
        )}
      </div>
      {error && <Failure error={error} path="auth/token/accessors" operation="list" />}
      {isPending && <Wait />}
      {data && <Incomplete noun="list" gaps={data.gaps} />}
      {shown.length > 0 && (
        <HeldTable
          held={shown.slice(0, SHOWN_MAX)}
          own={own?.accessor}
          mayEnd={mayEnd}
          end={(held) => setLeaving([held])}
        />
      )}
      {data && (
        <p className="foot" role="status">
          {shown.length === 0
            ? data.gaps.length === 0
              ? word === ''
                ? 'There are none.'
                : noMatch('sessions or leases', query.trim())
              : data.held.length > 0 && 'No match in the part that could be read.'
            : `${Math.min(SHOWN_MAX, shown.length).toLocaleString('en-GB')} of ${data.all.toLocaleString('en-GB')}, sorted by expiration.`}
        </p>
      )}
      {leaving.length > 0 && (
        <Question
          title={
            leaving.length === 1
              ? `Revoke what ${leaving[0]?.holder ?? ''} holds?`
              : `Revoke these ${String(leaving.length)}?`
          }
          action="Revoke"
          takesAway
          act={() => end(leaving)}
          done={(message) => message}
          close={() => setLeaving([])}
        >
          <p>
            {listed([...new Set(leaving.map(({ holder }) => holder))].slice(0, 8))}{' '}
            {leaving.length === 1 ? 'loses' : 'lose'} access immediately. {count(leaving.length, 'entry', 'entries')}{' '}
            will be revoked, with any child tokens and leases.
          </p>
          {data && leaving.length > 1 && <Incomplete noun="list" gaps={data.gaps} />}
        </Question>
      )}
    </>
  );
}

interface HeldTableProps {
  readonly held: readonly Held[];
  /** The accessor of this very session. */
  readonly own: string | undefined;
  readonly mayEnd: (held: Held) => boolean;
  readonly end: (held: Held) => void;
}

const HeldTable = ({ held, own, mayEnd, end }: HeldTableProps): ReactElement => (
  <table>
    <thead>
      <tr>
        <th>Holder</th>
        <th>Type</th>
        <th className="wide">Issued by</th>
        <th className="wide">Issued</th>
        <th className="n">Expires in</th>
        <th>
          <span className="hide">Action</span>
        </th>
      </tr>
    </thead>
    <tbody>
      {held.map((each) => (
        <tr key={each.id}>
          <th scope="row">{each.holder || 'nameless'}</th>
          <td>
            {each.kind === 'lease' ? 'Lease' : 'Session'}
            {each.id === own ? ', this one' : each.isRenewed ? ', renewed' : ''}
          </td>
          <td className="wide">{each.givenBy}</td>
          <td className="wide">{each.begun === undefined ? 'unknown' : moment(each.begun)}</td>
          <td className="n">
            {each.ends === undefined
              ? 'unknown'
              : each.ends === null
                ? 'never'
                : lasts((new Date(each.ends).getTime() - nowMs()) / 1000)}
          </td>
          <td className="n">
            {mayEnd(each) && (
              <button
                type="button"
                className="link danger"
                aria-label={`Revoke, ${each.holder}`}
                onClick={() => end(each)}
              >
                Revoke
              </button>
            )}
          </td>
        </tr>
      ))}
    </tbody>
  </table>
);
