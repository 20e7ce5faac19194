// Links a package to its repository. The sources contain no repository URL, so the publishing workflow passes its own.

/**
 * Returns the manifest's links. npm accepts provenance only if `repository` names the workflow's repository.
 *
 * @param {string} directory the package's folder in the repository
 * @param {string | undefined} repository its web URL
 */
export function repositoryFields(directory, repository) {
  if (repository === undefined) return {};
  return {
    repository: { type: 'git', url: `git+${repository}.git`, directory },
    homepage: `${repository}#readme`,
    bugs: { url: `${repository}/issues` },
  };
}

/**
 * Rewrites a README for a package, which does not contain the docs. With a repository, the package is meant for the
 * registry: it is installed by name, and links lead to its version's tag. Without one, links become paths.
 *
 * @param {string} readme
 * @param {{ name: string, version: string }} manifest
 * @param {string | undefined} repository
 */
export function packedReadme(readme, { name, version }, repository) {
  const link = /\[([^\]]+)\]\(\.\.\/\.\.\/([^)]+)\)/g;
  if (repository === undefined) return readme.replaceAll(link, '$1 (`$2` in the repository)');
  return readme
    .replaceAll(link, `[$1](${repository}/blob/v${version}/$2)`)
    .replace(/^This package is not in the npm registry\..*\n\n/m, '')
    .replace(/(?<=^npm install )\S+\.tgz/m, name);
}
