import { createRoute, lazyRouteComponent } from '@tanstack/react-router';
import { under } from '../../root-route.tsx';

const list = lazyRouteComponent(() => import('./project-list.tsx'), 'Projects');
const page = lazyRouteComponent(() => import('./project-page.tsx'), 'ProjectPage');

export const projectRoutes = [
  createRoute({ ...under, path: '/projects', component: list }),
  createRoute({ ...under, path: '/project/$', component: page }),
] as const;
