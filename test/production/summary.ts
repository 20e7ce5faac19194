import { type ProductionFixture } from './production-fixture.js';
import { password, teamRoles } from './team.js';

/** Everything that you need to use a running fixture. */
export function summaryOf(fixture: ProductionFixture): string {
  const sections = [members, browser, logins, instances, cli, newInstance];
  return sections.map((section) => section(fixture).join('\n  ')).join('\n\n');
}

function members({ cluster }: ProductionFixture): string[] {
  const rows = cluster.members.map(
    (member) => `${member.name}  ${member.url}/console/  pid ${member.pid}  log ${cluster.logFile(member)}`,
  );
  return ['Members', ...rows, `CA file: ${cluster.credentials.caFile}`];
}

function browser({ cluster, url }: ProductionFixture): string[] {
  const profile = shellWord(`${cluster.folder}/chromium`);
  return [
    'Browser (or import the CA file)',
    `chromium --user-data-dir=${profile} ${cluster.credentials.chromiumFlag} ${url}/console/`,
  ];
}

function logins({ shop, pay }: ProductionFixture): string[] {
  const rows = Object.entries(teamRoles).map(([user, role]) => {
    const names = [shop, pay].map(({ app }) => `${app}-${user}`);
    return `${names.join(', ').padEnd(30)}${role} of their own app`;
  });
  return [`Logins (password: ${password})`, ...rows, `${'root'.padEnd(30)}everything`];
}

function instances(fixture: ProductionFixture): string[] {
  return ['Instances (prod is protected)', fixture.instances.map(({ id }) => id).join(', ')];
}

function cli(fixture: ProductionFixture): string[] {
  return [
    'CLI',
    ...exportLines(fixture.userVariables('shop-releaser')),
    `${shellWord(fixture.cluster.program)} config get shop/main --effective`,
  ];
}

function newInstance(fixture: ProductionFixture): string[] {
  const { program, credentials } = fixture.cluster;
  const { deployment } = fixture.instances[0]!;
  return [
    `New instance of ${deployment.app} in ${deployment.env}`,
    // The CLI prefers a user to a token, and the SDK does not read CONCLAVE_CACERT.
    'unset CONCLAVE_USER CONCLAVE_PASSWORD',
    ...exportLines({ ...fixture.instanceVariables(deployment), NODE_EXTRA_CA_CERTS: credentials.caFile }),
    `${shellWord(program)} run ${deployment.app}/main --prefix APP -- printenv APP_DB_PASSWORD`,
  ];
}

function exportLines(variables: Readonly<Record<string, string>>): string[] {
  return Object.entries(variables).map(([name, value]) => `export ${name}=${shellWord(value)}`);
}

function shellWord(text: string): string {
  return /^[\w@:,./=-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}
