import type { ReactElement } from 'react';
import type { Certificate } from '../../certificates/use-certificates.ts';
import { nowMs } from '../../clock.ts';
import { dayName, dayOf, listed } from '../../words/time.ts';

const WEEKS = 7;
const DAYS = ['Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat', 'Sun'];
const TICKS_MAX = 4;
const NAMES_MAX = 5;

interface CalendarProps {
  readonly certificates: readonly Certificate[];
  /** As `dayOf` gives it. */
  readonly day: number | undefined;
  readonly choose: (day: number | undefined) => void;
}

/** Seven weeks from this Monday on; 47 days, the life of a public certificate, fit in. */
export function Calendar({ certificates, day, choose }: CalendarProps): ReactElement {
  const today = new Date(nowMs());
  const monday = today.getDate() - ((today.getDay() + 6) % 7);
  const dates = Array.from(
    { length: WEEKS * 7 },
    (_, at) => new Date(today.getFullYear(), today.getMonth(), monday + at),
  );
  const ends = Map.groupBy(certificates, ({ toMs }) => dayOf(toMs));
  return (
    <div className="calendar">
      {DAYS.map((name) => (
        <span key={name} className="day-name">
          {name}
        </span>
      ))}
      {dates.map((date, at) => {
        const [own, name] = [dayOf(date), dayName(date)];
        const here = ends.get(own) ?? [];
        const names = here.slice(0, NAMES_MAX).map((certificate) => certificate.name);
        return (
          <button
            key={own}
            type="button"
            className={own === dayOf(today) ? 'today' : ''}
            disabled={here.length === 0}
            aria-pressed={day === own}
            aria-label={`${name}, ${here.length === 0 ? 'nothing expires' : `${listed(names)} ${here.length === 1 ? 'expires' : 'expire'}`}`}
            onClick={() => choose(day === own ? undefined : own)}
          >
            <span>{at === 0 || date.getDate() === 1 ? name : date.getDate()}</span>
            <span className="ticks">
              {here.slice(0, TICKS_MAX).map((certificate) => (
                <i key={certificate.serial} />
              ))}
            </span>
          </button>
        );
      })}
    </div>
  );
}
