import { Injectable, Logger, Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { Cron, ScheduleModule } from '@nestjs/schedule';
import { Locks } from 'ticketing-locks';
import { keys, work } from './work';

const schedule = '* * * * *';
const zone = 'UTC';

/** Returns a provider with one job. An application would declare the class once, with its key. */
function reportsOf(key: string) {
  @Injectable()
  class Reports {
    private readonly job: () => Promise<void>;

    constructor(locks: Locks) {
      this.job = locks.scheduled(key, { schedule, zone, stoppable: true }, (lock) => work(lock));
    }

    @Cron(schedule, { timeZone: zone })
    run() {
      return this.job();
    }
  }
  return Reports;
}

const jobs = keys.map(reportsOf);

@Module({
  imports: [ScheduleModule.forRoot()],
  providers: [{ provide: Locks, useFactory: () => new Locks({ logger: new Logger('Locks') }) }, ...jobs],
})
class AppModule {} // eslint-disable-line @typescript-eslint/no-extraneous-class

NestFactory.createApplicationContext(AppModule).then(() => console.log('ready'));
