type Resolve = (specifier: string, context: object) => Promise<{ url: string }>;

/** A module hook for built files. It finds in an app's `dist` what they import from its sources. */
export function resolve(
  specifier: string,
  context: { parentURL?: string },
  next: Resolve,
): Promise<{ url: string }> {
  const [, app, file] = /\/apps\/(\w+)\/src\/(.+)$/.exec(specifier) ?? [];
  const [root, test] = (context.parentURL ?? '').split('/test/dist/');
  return next(
    app === undefined || test === undefined ? specifier : `${root}/apps/${app}/dist/${file}`,
    context,
  );
}
