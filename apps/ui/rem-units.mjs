/** Borders and outlines stay as thin as they are. */
const HAIRLINE_PX_MAX = 2;
/** The font size of browsers unless their user has chosen another. */
const USUAL_FONT_PX = 16;

const inRem = (text) =>
  text.replaceAll(/(?<![\w.])(\d+(?:\.\d+)?)px\b/g, (length, px) =>
    Number(px) > HAIRLINE_PX_MAX ? `${px / USUAL_FONT_PX}rem` : length,
  );

/**
 * A PostCSS plugin that writes the lengths of all style sheets in rem. Text, the space around it and the breakpoints
 * then grow together with the browser's font size.
 *
 * @type {import('postcss').Plugin}
 */
export const remUnits = {
  postcssPlugin: 'rem-units',
  Once(sheet) {
    sheet.walkDecls((declaration) => void (declaration.value = inRem(declaration.value)));
    sheet.walkAtRules('media', (rule) => void (rule.params = inRem(rule.params)));
  },
};
