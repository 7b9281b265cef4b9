// With an adapter, Prisma generates its client without downloading an engine. It doesn't connect for that.

import { PrismaPg } from '@prisma/adapter-pg';

export default {
  experimental: { adapter: true },
  engine: 'js',
  adapter: async () => new PrismaPg({}),
  schema: 'schema.prisma',
};
