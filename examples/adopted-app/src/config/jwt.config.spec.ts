import jwtConfig from './jwt.config';

beforeEach(() => {
  process.env.JWT_SECRET = 'a-secret-of-this-test';
});

it('has a default lifetime', () => {
  expect(jwtConfig()).toEqual({ secret: 'a-secret-of-this-test', signOptions: { expiresIn: 900 } });
});

it('rejects a short secret', () => {
  process.env.JWT_SECRET = 'short';
  expect(jwtConfig).toThrow('JWT_SECRET must be longer');
});
