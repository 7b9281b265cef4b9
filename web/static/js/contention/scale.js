// The scale of a chart that has outliers. No side effects.

/** An outlier is more than outlierFactor times as high as the usual share of the values. */
const usualShare = 0.95;
const outlierFactor = 3;

/** Returns the top of a scale that cuts off outliers, which would flatten the other values. @param {number[]} values */
export function topWithoutOutliers(values) {
  const sorted = values.filter((value) => value > 0).sort((a, b) => a - b);
  const usual = sorted[Math.floor(usualShare * (sorted.length - 1))] ?? 0;
  return Math.min(sorted.at(-1) ?? 0, outlierFactor * usual);
}
