import { Module } from '@nestjs/common';
import { ConfigModule, type ConfigType } from '@nestjs/config';
import { JwtModule } from '@nestjs/jwt';
import { ScheduleModule } from '@nestjs/schedule';
import { TypeOrmModule } from '@nestjs/typeorm';
import { TokensController } from './auth/tokens.controller';
import { CacheService } from './cache/cache.service';
import cacheConfig from './config/cache.config';
import databaseConfig from './config/database.config';
import { envSchema } from './config/env.schema';
import jwtConfig from './config/jwt.config';
import { Note } from './notes/note.entity';
import { NotesController } from './notes/notes.controller';
import { NotesService } from './notes/notes.service';
import { TranslatorService } from './notes/translator.service';

@Module({
  imports: [
    ConfigModule.forRoot({
      isGlobal: true,
      envFilePath: process.env.NODE_ENV === 'test' ? '.env.test' : '.env',
      validationSchema: envSchema,
      load: [cacheConfig, databaseConfig],
    }),
    ScheduleModule.forRoot(),
    JwtModule.registerAsync(jwtConfig.asProvider()),
    TypeOrmModule.forRootAsync({
      inject: [databaseConfig.KEY],
      useFactory: (database: ConfigType<typeof databaseConfig>) => ({
        type: 'postgres',
        ...database,
        autoLoadEntities: true,
      }),
    }),
    TypeOrmModule.forFeature([Note]),
  ],
  controllers: [TokensController, NotesController],
  providers: [CacheService, NotesService, TranslatorService],
})
export class AppModule {}
