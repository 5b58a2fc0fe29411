import type { ReactElement } from 'react';
import { Link, useSearch } from '@tanstack/react-router';
import { copiesOf } from '../../api/copies.ts';
import { PageHead } from '../../parts/page-head.tsx';
import { Wait } from '../../parts/wait.tsx';
import { Crumbs } from './crumbs.tsx';
import { GuidePage } from './guide-page.tsx';
import { useGuides } from './guides.ts';
import { RotateIntermediate } from './pki/rotate-intermediate.tsx';
import './setup.css';

/** The list of guides, or one of them. */
export function Setup(): ReactElement {
  const { guide: type, rotate } = useSearch({ from: '/setup' });
  const { guides, known } = useGuides();
  if (rotate !== undefined) return <RotateIntermediate key={rotate} mount={rotate} />;
  if (!known) return <Wait />;
  const guide = guides.find((each) => each.type === type);
  return (
    <>
      <Crumbs />
      <PageHead
        title={guide ? `${guide.title} setup` : 'Guided setup'}
        copies={copiesOf({ path: 'sys/mounts', does: 'read' })}
      />
      {guide ? (
        <GuidePage key={guide.type} guide={guide} />
      ) : guides.length === 0 ? (
        <p className="read">You may not enable secrets engines or auth methods.</p>
      ) : (
        <table>
          <thead>
            <tr>
              <th>Guide</th>
              <th>Result</th>
            </tr>
          </thead>
          <tbody>
            {guides.map((each) => (
              <tr key={each.type}>
                <th scope="row">
                  <Link to="/setup" search={{ guide: each.type }}>
                    {each.title}
                  </Link>
                </th>
                <td>{each.summary}</td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
    </>
  );
}
