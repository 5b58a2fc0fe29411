import { TextBudget } from '@coffer/kernel';
import { TemplateError } from '../template-error.ts';

/** @param max characters of all texts together; see `TextBudget` */
export const templateBudget = (max: number): TextBudget => new TextBudget(max, (reason) => new TemplateError(reason));
