import type { ReactElement } from 'react';
import { useNavigate, useSearch } from '@tanstack/react-router';
import { ChoiceBar } from '../../parts/choice-bar.tsx';
import { PageHead } from '../../parts/page-head.tsx';
import { Wait } from '../../parts/wait.tsx';
import { CreateToken } from './create-token.tsx';
import { Cubbyhole } from './cubbyhole.tsx';
import { SealServer } from './seal-server.tsx';
import { ShareText } from './share.tsx';
import { UnwrapToken } from './unwrap.tsx';
import { useTools } from './use-tools.ts';
import type { Tool } from './use-tools.ts';

const PANELS: Readonly<Record<Tool['id'], ReactElement>> = {
  share: <ShareText />,
  unwrap: <UnwrapToken />,
  token: <CreateToken />,
  cubbyhole: <Cubbyhole />,
  seal: <SealServer />,
};

/** `/tools?tool=ID`: tasks that belong to no secrets engine. */
export function Tools(): ReactElement {
  const navigate = useNavigate();
  const { tool } = useSearch({ from: '/tools' });
  const tools = useTools() ?? [];
  const chosen = tools.find(({ id }) => id === tool) ?? tools[0];
  if (!chosen) return <Wait />;
  return (
    <>
      <PageHead title="Tools" />
      <div className="bar">
        <ChoiceBar
          label="Tool"
          choices={tools.map(({ name }) => name)}
          chosen={chosen.name}
          choose={(to) => void navigate({ to: '/tools', search: { tool: tools.find(({ name }) => name === to)?.id } })}
        />
      </div>
      <div>{PANELS[chosen.id]}</div>
    </>
  );
}
