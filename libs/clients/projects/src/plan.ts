import { ProjectError, request } from './request.ts';
import type { ProjectRequest, SendRequest } from './request.ts';

export interface Step {
  readonly action: 'create' | 'update' | 'delete';
  /** Such as `policy project.shop.viewer`. */
  readonly object: string;
  readonly request: ProjectRequest;
}

/** The writes that are still needed. Making a plan writes nothing. */
export interface Plan {
  readonly steps: readonly Step[];
  /** A plan that has any cannot be applied. */
  readonly conflicts: readonly string[];
  readonly warnings: readonly string[];
}

export const mergePlans = (plans: readonly Partial<Plan>[]): Plan => ({
  steps: plans.flatMap(({ steps = [] }) => steps),
  conflicts: plans.flatMap(({ conflicts = [] }) => conflicts),
  warnings: [...new Set(plans.flatMap(({ warnings = [] }) => warnings))],
});

/** Stops at the first write that fails or is held. A new plan then has the remaining steps. @throws ProjectError */
export async function applyPlan(send: SendRequest, plan: Plan, onDone?: (step: Step) => void): Promise<void> {
  if (plan.conflicts.length > 0) throw new ProjectError('conflict', `Nothing was changed. ${plan.conflicts.join(' ')}`);
  for (const step of plan.steps) {
    await request(send, step.request);
    onDone?.(step);
  }
}
