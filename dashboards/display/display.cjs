// Reads the query results of panels from standard input, and prints the text and color that Grafana gives them.
const { readFileSync } = require('node:fs');
const { createDataFrame, createTheme, FieldType, formattedValueToString, getFieldDisplayValues } = require('@grafana/data');

if (!globalThis.navigator) Object.assign(globalThis, { navigator: { languages: ['en-US'] } }); // before Node.js 21

const theme = createTheme();
const colors = new Map(['green', 'orange', 'red', 'blue'].map((name) => [theme.visualization.getColorByName(name), name]));
colors.set('#808080', 'grey');

/** @param {{file: string, title: string, values: string[] | null}} result the current value of each series */
function display({ file, title, values }) {
  /** @type {import('@grafana/data').PanelModel[]} */
  const panels = JSON.parse(readFileSync(file, 'utf8')).panels;
  const panel = panels.find((p) => p.title === title);
  if (!panel) throw new Error(`${file} has no panel ${title}`);
  const { fieldConfig, options } = panel;
  // JSON has null for the lowest threshold. Grafana replaces it when it loads a dashboard.
  for (const step of fieldConfig.defaults.thresholds?.steps ?? []) step.value ??= -Infinity;
  const data = (values ?? []).map((value) => createDataFrame({
    fields: [{ name: 'Value', type: FieldType.number, values: [Number(value)], config: fieldConfig.defaults }],
  }));
  const reduceOptions = options.reduceOptions ?? { calcs: ['last'] }; // a timeline has none
  const shown = getFieldDisplayValues({ data, fieldConfig, reduceOptions, theme, replaceVariables: (text) => text })
    .map((field) => `${formattedValueToString(field.display)}: ${colors.get(field.display.color ?? '')}`);
  return [...new Set(shown)].sort().join(', ');
}

console.log(JSON.stringify(JSON.parse(readFileSync(0, 'utf8')).map(display)));
