// The processes that specs start stand for deployments. With this variable, they would ignore their CONCLAVE_URL.
delete process.env['VITEST'];
