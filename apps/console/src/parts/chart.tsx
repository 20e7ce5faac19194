import './chart.css';
import { type PointerEvent, useState } from 'react';
import { useTexts } from '../texts/texts.js';
import { ago, clock } from '../texts/time.js';
import { linePath, positionOf, roundAxis, type Scale } from './chart-geometry.js';

const minSpanMs = 300_000;

type Sample<Field extends string> = { readonly at: number } & {
  readonly [Name in Field]?: number | undefined;
};

interface ChartProps<Field extends string> {
  readonly title: string;
  readonly metrics: {
    readonly from: number;
    readonly to: number;
    readonly samples: readonly Sample<Field>[];
  };
  /** One or two series. The second is dashed, so that color is not their only difference. */
  readonly series: readonly { readonly field: Field; readonly label: string }[];
  readonly format: (value: number, language: string) => string;
  readonly axis?: (highest: number) => number;
  /** For a period that may have ended. It names the left end, and the right end is then shown as a time. */
  readonly startLabel?: string;
  /** Vertical lines, in the order of their times. Those at or after the end are left out. */
  readonly markers?: readonly { readonly at: number; readonly label: string }[];
}

/** A line chart. Its legend shows the latest values, or those under the pointer. */
export function Chart<Field extends string>({
  title,
  metrics,
  series,
  format,
  axis = roundAxis,
  startLabel,
  markers = [],
}: ChartProps<Field>) {
  const { say, language } = useTexts();
  const { to, samples } = metrics;
  // After a restart there is less than an hour of samples. They fill the width instead of its right edge.
  const from = Math.max(metrics.from, Math.min(samples[0]?.at ?? to, to - minSpanMs));
  const [pointed, setPointed] = useState<Sample<Field>>();
  const values = samples.flatMap((sample) => series.map(({ field }) => sample[field] ?? 0));
  const scale: Scale = { from, to, max: axis(Math.max(0, ...values)) };
  const marked = markers
    .filter(({ at }) => at < to)
    .map(({ at, label }) => ({ position: positionOf(at, scale), label }));
  const point = ({ clientX, currentTarget }: PointerEvent<SVGSVGElement>): void => {
    const { left, width } = currentTarget.getBoundingClientRect();
    const at = from + ((to - from) * (clientX - left)) / width;
    setPointed(samples.find((sample) => sample.at >= at) ?? samples.at(-1));
  };
  return (
    <section className="panel chart" aria-label={title}>
      <div className="row">
        <h2 className="grow">{title}</h2>
        {series.map(({ field, label }, index) => {
          const value = (pointed ?? samples.at(-1))?.[field];
          return (
            <span key={field} className={`legend small series-${index}`}>
              {label} <strong>{value === undefined ? '–' : format(value, language)}</strong>
            </span>
          );
        })}
      </div>
      <div className="small markers">
        {marked.map(({ position, label }, index) => (
          // The labels of close markers point away from each other, unless that leaves the chart.
          <span
            key={label}
            style={index === 0 || position > 70 ? { right: `${100 - position}%` } : { left: `${position}%` }}
          >
            {label}
          </span>
        ))}
      </div>
      <div className="small faint">{format(scale.max, language)}</div>
      <svg
        viewBox="0 0 100 100"
        preserveAspectRatio="none"
        aria-hidden="true"
        onPointerMove={point}
        onPointerLeave={() => setPointed(undefined)}
      >
        <path className="grid" d="M0 0H100M0 50H100M0 100H100" />
        {marked.map(({ position, label }) => (
          <path key={label} className="cursor" d={`M${position} -38V100`} />
        ))}
        {pointed !== undefined && <path className="cursor" d={`M${positionOf(pointed.at, scale)} 0V100`} />}
        {series.map(({ field }, index) => {
          const points = samples.map((sample) => ({ at: sample.at, value: sample[field] }));
          return <path key={field} className={`series-${index}`} d={linePath(points, scale)} />;
        })}
      </svg>
      <div className="row small faint">
        <span className="grow">{startLabel ?? ago(from, language, to)}</span>
        <span>
          {pointed === undefined && startLabel === undefined
            ? say('chartNow')
            : clock(pointed?.at ?? to, language)}
        </span>
      </div>
    </section>
  );
}
