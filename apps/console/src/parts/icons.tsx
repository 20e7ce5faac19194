const shapes = {
  overview: 'M2 8.5 8 3l6 5.5M4 7.5V13h8V7.5',
  apps: 'M2.5 3.5h11v4h-11zM2.5 9h11v4h-11z',
  releases: 'M2 13h4V9.5h4V6h4V3',
  coordination: 'M5.5 7.5a2.75 2.75 0 1 0 0 5.5 2.75 2.75 0 0 0 0-5.5M7.5 8.3 13 2.8M11 4.8l2 2',
  audit: 'M8 2.5a5.5 5.5 0 1 0 0 11 5.5 5.5 0 0 0 0-11M8 5v3l2 1.5',
  cluster: 'M6.2 2.2h3.6v3.6H6.2zM2 10h3.6v3.6H2zM10.4 10H14v3.6h-3.6zM8 5.8V8M3.8 10V8h8.4v2',
  settings: 'M2.5 5h11M2.5 11h11M6 3v4M10 9v4',
  search: 'M7 2.5a4.5 4.5 0 1 0 0 9 4.5 4.5 0 0 0 0-9M10.5 10.5l3 3',
  theme: 'M8 2.5a5.5 5.5 0 1 0 0 11zM8 2.5a5.5 5.5 0 0 1 0 11',
} as const;

export function Icon({ shape }: { readonly shape: keyof typeof shapes }) {
  return (
    <svg className="icon" viewBox="0 0 16 16" aria-hidden="true">
      <path d={shapes[shape]} />
    </svg>
  );
}
