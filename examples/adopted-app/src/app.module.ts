import { Module } from '@nestjs/common';
import { ConfigModule } from '@nestjs/config';
import { JwtModule } from '@nestjs/jwt';
import { TypeOrmModule } from '@nestjs/typeorm';
import { TokensController } from './auth/tokens.controller';
import { databaseConfig } from './config/database.config';
import { envSchema } from './config/env.schema';
import { jwtConfig } from './config/jwt.config';
import { Note } from './notes/note.entity';
import { NotesController } from './notes/notes.controller';

@Module({
  imports: [
    ConfigModule.forRoot({
      isGlobal: true,
      envFilePath: process.env.NODE_ENV === 'test' ? '.env.test' : '.env',
      validationSchema: envSchema,
    }),
    JwtModule.registerAsync(jwtConfig.asProvider()),
    TypeOrmModule.forRootAsync(databaseConfig.asProvider()),
    TypeOrmModule.forFeature([Note]),
  ],
  controllers: [TokensController, NotesController],
})
export class AppModule {}
