import { useState } from 'react';
import type { ReactElement } from 'react';
import { useCapabilities } from '../../api/capabilities.ts';
import { ActionButton } from '../../parts/action-button.tsx';
import { UNCHANGED } from '../../parts/action.ts';
import { Icon } from '../../parts/icon.tsx';
import { CONFIGURATIONS, removeSchedule, resultOf } from '../../snapshots/schedules.ts';
import type { Schedule } from '../../snapshots/schedules.ts';
import { lasts, moment } from '../../words/time.ts';
import { MakeForm } from '../engines/make-form.tsx';

const ASKED_FIRST = ['interval', 'retain', 'storage_type', 'path_prefix', 'aws_s3_bucket', 'aws_s3_region'];

interface SchedulesProps {
  readonly schedules: readonly Schedule[];
}

/** Snapshots that the cluster takes by itself, and how the last ones went. */
export function Schedules({ schedules }: SchedulesProps): ReactElement {
  const anyone = `${CONFIGURATIONS}/*`;
  const { may } = useCapabilities([anyone]);
  const [isMaking, setMaking] = useState(false);
  return (
    <section>
      <h2>Automatic snapshots</h2>
      {schedules.length === 0 && <p className="read">No snapshot schedule is configured.</p>}
      {schedules.length > 0 && (
        <table>
          <thead>
            <tr>
              <th>Schedule</th>
              <th>Last snapshot</th>
              <th className="wide">Next snapshot</th>
              <th className="wide">Retention</th>
              <th>
                <span className="hide">Action</span>
              </th>
            </tr>
          </thead>
          <tbody>
            {schedules.map((schedule) => (
              <tr key={schedule.name}>
                <th scope="row">{schedule.name}</th>
                <Cells {...schedule} />
                <td className="n">
                  {may(anyone, 'delete') && (
                    <ActionButton
                      verb="Remove"
                      of={`the schedule ${schedule.name}`}
                      label={`Remove ${schedule.name}`}
                      takesAway
                      confirm="No more snapshots are taken on this schedule. Existing snapshots are kept."
                      act={() => removeSchedule(schedule.name)}
                      done={`Removed the schedule ${schedule.name}.`}
                      failed={UNCHANGED}
                    />
                  )}
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
      {may(anyone, 'create', 'update') && (
        <p className="row">
          <button type="button" className="button" aria-expanded={isMaking} onClick={() => setMaking(!isMaking)}>
            <Icon name="plus" />
            New schedule
          </button>
        </p>
      )}
      {isMaking && (
        <MakeForm
          mount="sys/"
          template="storage/raft/snapshot-auto/config/{name}"
          kind="schedule"
          ask={ASKED_FIRST}
          done={() => setMaking(false)}
        />
      )}
    </section>
  );
}

const Cells = ({ status, configuration }: Schedule): ReactElement => (
  <>
    <td className={status?.last_snapshot_error ? 'warn' : ''}>{status ? resultOf(status) : 'No permission to read'}</td>
    <td className="wide">
      {!status ? 'unknown' : status.next_snapshot_start === null ? 'paused' : moment(status.next_snapshot_start)}
    </td>
    <td className="wide">
      {configuration
        ? `${String(configuration.retain)} in ${configuration.path_prefix}, one every ${lasts(configuration.interval)}`
        : 'unknown'}
    </td>
  </>
);
