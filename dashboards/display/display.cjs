// Answers each line of standard input, which has the query results of panels, with the texts that Grafana shows for them.
// Grafana's own library formats and colors the values, and transforms the tables.
const { readFileSync } = require('node:fs');
const { createInterface } = require('node:readline');
const grafana = require('@grafana/data');

if (!globalThis.navigator) Object.assign(globalThis, { navigator: { languages: ['en-US'] } }); // before Node.js 21
Object.assign(globalThis, { window: {} }); // transformDataFrame reads it

/**
 * @typedef {{metric: Record<string, string>, value: [number, string]}} Sample
 * @typedef {{refId: string, legendFormat: string}} Target
 * @typedef {Omit<import('@grafana/data').PanelModel, 'targets'> & {targets: Target[]}} Panel
 * @typedef {Record<string, Sample[]>} Results the samples of each query, by its ID
 */

const { createDataFrame, FieldType, formattedValueToString } = grafana;
const theme = grafana.createTheme();
const colors = new Map(['green', 'orange', 'red', 'blue'].map((name) => [theme.visualization.getColorByName(name), name]));
colors.set('#808080', 'grey');

grafana.standardTransformersRegistry.setInit(() => [...new Set(Object.values(grafana.standardTransformers))].map((transformer) => ({
  id: transformer.id, name: transformer.name, transformation: async () => transformer, editor: () => null, imageDark: '', imageLight: '',
})));

/** @param {import('@grafana/data').FieldConfig} config @param {unknown} value */
function format(config, value) {
  const type = typeof value === 'string' ? FieldType.string : FieldType.number;
  const rounded = typeof value === 'number' ? Number(value.toPrecision(9)) : value; // a rate of 1 can arrive as 0.9999999999999999
  return grafana.getDisplayProcessor({ field: { type, config }, theme })(rounded);
}

/** @param {import('@grafana/data').DisplayValue} value */
const withColor = (value) => `${formattedValueToString(value)}: ${colors.get(value.color ?? '')}`;

/** @param {Sample} sample */
const number = (sample) => Number(sample.value[1].replace('Inf', 'Infinity'));

/** A tile shows its value and color, also without data. @param {Panel} panel @param {Results} results */
function tile({ fieldConfig, options }, results) {
  const data = Object.values(results).flat().map((sample) => createDataFrame({
    fields: [{ name: 'Value', type: FieldType.number, values: [number(sample)], config: fieldConfig.defaults }],
  }));
  return grafana.getFieldDisplayValues({ data, fieldConfig, reduceOptions: options.reduceOptions, theme, replaceVariables: (text) => text })
    .map((field) => withColor(field.display));
}

/** A graph or a timeline has a line for each series. @param {Panel} panel @param {Results} results */
function series({ type, targets, fieldConfig }, results) {
  const text = type === 'state-timeline' ? withColor : formattedValueToString;
  return targets.flatMap((target) => results[target.refId].map((sample) => {
    const legend = target.legendFormat.replace(/\{\{(\w+)\}\}/g, (_, label) => sample.metric[label] ?? '');
    const properties = fieldConfig.overrides.filter(({ matcher }) => matcher.options === legend).flatMap((override) => override.properties);
    const name = properties.find(({ id }) => id === 'displayName')?.value ?? legend.trim();
    return `${name} = ${text(format(fieldConfig.defaults, number(sample)))}`;
  })).sort();
}

/** A heatmap has a line for each bucket with a color. @param {Panel} panel @param {Results} results */
function heatmap({ options }, results) {
  /** @param {Sample} sample */
  const bound = (sample) => Number(sample.metric.le.replace('Inf', 'Infinity'));
  const buckets = Object.values(results).flat().sort((a, b) => bound(a) - bound(b));
  const lines = buckets.flatMap((bucket, i) => {
    const [from, below] = i === 0 ? [0, 0] : [bound(buckets[i - 1]), number(buckets[i - 1])];
    const range = [from, bound(bucket)].map((value) => formattedValueToString(format(options.yAxis, value)));
    const value = number(bucket) - below;
    return value > options.filterValues.le ? [`${range.join(' to ')} = ${formattedValueToString(format(options.cellValues, value))}`] : [];
  });
  return buckets.length > 0 && lines.length === 0 ? ['no cells'] : lines;
}

/** Returns a frame for each query with data, as the Prometheus data source does for the format "table". @param {Results} results */
function tableFrames(results) {
  const answered = Object.entries(results).filter(([, samples]) => samples.length > 0);
  return answered.map(([refId, samples]) => {
    const labels = [...new Set(samples.flatMap((sample) => Object.keys(sample.metric)))];
    return createDataFrame({
      refId,
      fields: [
        { name: 'Time', type: FieldType.time, values: samples.map((sample) => sample.value[0] * 1000) },
        ...labels.map((name) => ({ name, type: FieldType.string, values: samples.map((sample) => sample.metric[name] ?? '') })),
        { name: answered.length > 1 ? `Value #${refId}` : 'Value', type: FieldType.number, values: samples.map(number) },
      ],
    });
  });
}

/** A table has its headings, and a line for each row. @param {Panel} panel @param {Results} results */
async function table({ transformations, fieldConfig }, results) {
  /** @type {import('@grafana/data').DataFrame[]} */
  const frames = await new Promise((next, error) => {
    grafana.transformDataFrame(transformations ?? [], tableFrames(results)).subscribe({ next, error });
  });
  return frames.flatMap((frame) => {
    const columns = frame.fields.map((field) => {
      const overrides = fieldConfig.overrides.filter(({ matcher }) => grafana.getFieldMatcher(matcher)(field, frame, frames));
      const properties = overrides.flatMap((override) => override.properties).map(({ id, value }) => [id, value]);
      const config = { ...fieldConfig.defaults, ...Object.fromEntries(properties) };
      return Array.from({ length: frame.length }, (_, row) => formattedValueToString(format(config, field.values[row])));
    });
    const headings = frame.fields.map((field) => grafana.getFieldDisplayName(field, frame, frames));
    const rows = columns[0].map((_, row) => columns.map((cells) => cells[row]).join(' | '));
    return [headings.join(' | '), ...rows.sort()];
  });
}

/** @type {Record<string, (panel: Panel, results: Results) => string[] | Promise<string[]>>} */
const types = { stat: tile, timeseries: series, 'state-timeline': series, heatmap, table };

/** @type {Map<string, Panel[]>} */
const dashboards = new Map();

/** @param {{file: string, title: string, results: Results}} request */
async function display({ file, title, results }) {
  if (!dashboards.has(file)) dashboards.set(file, JSON.parse(readFileSync(file, 'utf8')).panels);
  const panel = dashboards.get(file)?.find((p) => p.title === title);
  if (!panel) throw new Error(`${file} has no panel ${title}`);
  // JSON has null for the lowest threshold. Grafana replaces it when it loads a dashboard.
  for (const step of panel.fieldConfig.defaults.thresholds?.steps ?? []) step.value ??= -Infinity;
  const lines = await types[panel.type](panel, results);
  return lines.length > 0 ? lines : [panel.fieldConfig.defaults.noValue];
}

createInterface({ input: process.stdin }).on('line', async (line) => {
  const shown = await Promise.all(JSON.parse(line).map(display));
  console.log(JSON.stringify(shown));
});
