// The application that starts from the golden caches. Their file names contain the name of this script.
const { REGION, POOL_SIZE, DB_PASSWORD, EXIT_CODE = '0' } = process.env;
process.stdout.write(JSON.stringify({ REGION, POOL_SIZE, DB_PASSWORD }));
process.exitCode = Number(EXIT_CODE);
