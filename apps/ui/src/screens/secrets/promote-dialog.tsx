import { useState } from 'react';
import type { ReactElement } from 'react';
import { describeReference, displayKey } from '@coffer/secret-files';
import { AwaitingApproval } from '../../api/api-error.ts';
import { keepsVersions } from '../../api/mounts.ts';
import { Question } from '../../parts/question.tsx';
import { say } from '../../parts/said.tsx';
import { referencesAt } from '../../secrets/comparison.ts';
import type { Comparison, Side } from '../../secrets/comparison.ts';
import { promote, promotedValues, writeOperation, writtenKeys } from '../../secrets/promotion.ts';
import type { Effect, Promotion } from '../../secrets/promotion.ts';
import { count } from '../../words/time.ts';
import { HiddenFolder } from './hidden-folder.tsx';

interface PromoteDialogProps {
  readonly comparison: Comparison;
  /** One for each source and target that can be chosen. */
  readonly plans: readonly Promotion[];
  readonly initial: Promotion;
  readonly promoted: () => void;
  /** The write waits for approval. */
  readonly requested: (message: string) => void;
  readonly close: () => void;
}

const EFFECTS: Readonly<Record<Effect, string>> = {
  added: 'Added',
  changed: 'Changed',
  unchanged: 'Already equal',
  replaced: 'Replaced',
  set: 'Added or replaced',
  skipped: 'Not in the source',
};

/** Previews a promotion, and writes it. */
export function PromoteDialog(props: PromoteDialogProps): ReactElement {
  const { comparison, plans, initial, promoted, requested, close } = props;
  const [plan, setPlan] = useState(initial);
  const { from, to, keys } = plan;
  const { length } = writtenKeys(plan);
  const condition = to.access.needs(writeOperation(to) ?? 'update');
  const act = async (): Promise<void> => {
    const what = `${count(length, 'key')} to ${to.environment.name}`;
    // A read that waits for approval is not yet a request to promote.
    const values = await promotedValues(plan);
    try {
      const version = await promote(plan, values);
      say(`Promoted ${what}${version === undefined ? '' : ` as version ${String(version)}`}.`);
      promoted();
    } catch (error) {
      if (!(error instanceof AwaitingApproval)) throw error;
      requested(`Requested approval to promote ${what}.`);
    }
  };
  const picker = (label: string, end: 'from' | 'to'): ReactElement => {
    const pick = (folder: string): void => {
      const fitting = plans.filter((each) => each[end].environment.folder === folder);
      setPlan(fitting.find((each) => each.from === from || each.to === to) ?? fitting[0] ?? plan);
    };
    return (
      <label className="field">
        {label}
        <select value={plan[end].environment.folder} onChange={(event) => pick(event.target.value)}>
          {[...new Set(plans.map((each) => each[end].environment))].map(({ folder, name }) => (
            <option key={folder} value={folder}>
              {name}
            </option>
          ))}
        </select>
      </label>
    );
  };
  return (
    <Question title="Promote keys" action="Promote" isReady={length > 0} act={act} close={close}>
      <div className="promotion">
        {picker('From', 'from')}
        {picker('To', 'to')}
        <table aria-label="Preview">
          <thead>
            <tr>
              <th>Key</th>
              <th className="n">In {to.environment.name}</th>
            </tr>
          </thead>
          <tbody>
            {keys.map(({ key, effect }) => (
              <tr key={key}>
                <th scope="row">
                  <code>{displayKey(key)}</code>
                </th>
                <td className="n">{EFFECTS[effect]}</td>
              </tr>
            ))}
          </tbody>
        </table>
        {referencesAt(comparison, from, to, writtenKeys(plan)).map((each) => (
          <p key={each.key + each.text} className={each.problem && 'reference-warning'}>
            {describeReference(each, to.environment.name)}
          </p>
        ))}
        <p>{length === 0 ? 'There is nothing to write.' : consequenceOf(to)}</p>
        <HiddenFolder {...to.place} />
        {length > 0 && condition && <p>This write needs {condition}.</p>}
      </div>
    </Question>
  );
}

function consequenceOf({ place, seen, version }: Side): string {
  const path = place.mount.path + place.path;
  if (seen === 'absent' && version === 0) return `Creates ${path} with these keys.`;
  if (!keepsVersions(place.mount))
    return `Writes ${path}, which keeps its other keys. This mount has no versions: replaced values are lost.`;
  if (version === undefined)
    return `Patches ${path}, which keeps its other keys. You may not read it, so the promoted keys are replaced unseen.`;
  const others =
    seen === 'absent'
      ? 'That version is deleted, so its keys are not carried over.'
      : 'Its other keys stay as they are.';
  return `Writes ${path} as version ${String(version + 1)}, if ${String(version)} is still the latest. ${others}`;
}
