const introduction = `Usage: conclave <command> [options]

A config center with locks and leader election, compatible with etcd v3.
`;

export const dailyHelp = `${introduction}
Get started:
  login URL                           log in through the console
  dev FOLDER                          serve a folder of files for development

Change configuration:
  config get APP/NAMESPACE            print the current values
  config set APP/NAMESPACE KEY=VALUE  change the draft
  config diff APP/NAMESPACE           show what a release would change
  config release APP/NAMESPACE        publish the draft
  config rollback APP/NAMESPACE       undo the current release

Investigate a problem:
  config status                       list what needs attention
  config timeline [APP]               list recent changes and health events
  config history APP/NAMESPACE        list releases and their authors
  config instances                    list instances and their health
  locks list                          show who holds each lock
  jobs list                           show scheduled jobs and their last runs

Run a command:
  run APP/NAMESPACE -- COMMAND        run it with its configuration
  lock NAME -- COMMAND                run it while holding a lock

Select an environment with --env NAME. For scripts, add --json.

More help:
  conclave help COMMAND     the arguments and options of a command
  conclave help --all       all commands, including server, keys and maintenance
  conclave help completion  set up Tab completion
`;

/** The CLI reference finds the commands under the headings that end in "commands:". */
export const fullHelp = `${introduction}
Daily commands:
  login        log in through the console, and save the session
               $ conclave login https://conclave.example.com:2379
  config       read, edit and release configuration, and manage access to it
               $ conclave config set shop/main retry.max=5
               $ conclave config release shop/main --wait 95%
  run          run a command with its configuration in variables or a file
               $ conclave run shop/main --prefix APP -- node server.js
  lock         run a command while holding a lock
               $ conclave lock migrate -- ./migrate.sh
  dev          run a development server that releases the files of a folder
               $ conclave dev ./config
  context      list, select and change saved clusters
               $ conclave context use staging
  logout       revoke the saved session

Application commands:
  tokens       create, list and delete app tokens
               $ conclave tokens create shop --env prod --url
  locks        inspect locks and force release a stuck holder
  elections    inspect elections and force a leader to step down
  jobs         inspect scheduled jobs and run one now
  services     list registered service instances

Key commands:
  get          print keys and their values
               $ conclave get --prefix shop/
  put          set a key
  del          delete keys
  watch        print changes to keys
  lease        grant, inspect, renew and revoke leases

Setup commands:
  init         write the certificates and settings of a production cluster
  server       run a cluster member; accepts etcd's flags
               $ conclave server --data-dir=./data
  center       run a standalone config center for Conclave or etcd
  certs        generate TLS certificates for a test cluster
  auth         enable, disable or check authentication
  completion   print the script for Tab completion in bash, zsh or fish
  role         manage the key permissions of roles; see also config user

Maintenance commands:
  status       print the role, revision and store size of members
               $ conclave status --cluster
  endpoint     check the health or data hash of members
  member       list, add and remove cluster members
  move-leader  transfer leadership to another member
  snapshot     save, inspect, restore and convert snapshots
  alarm        list and clear alarms, and recover a full store
  compact      discard the history before a revision
  defrag       finish pending compaction
  healthcheck  check the liveness of the member in this container
  version      print the Conclave, etcd and Node.js versions

More help:
  conclave help COMMAND     the arguments and options of a command
  conclave help connection  addresses, credentials, TLS and output formats
  conclave help aliases     other forms that also work, such as etcdctl's
`;
