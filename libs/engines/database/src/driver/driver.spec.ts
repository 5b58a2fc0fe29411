import { describeDriver } from './driver.contract.fixture.ts';
import { influxdbUnderTest } from '../influxdb/influxdb.fixture.ts';
import { mysqlUnderTest } from '../mysql/mysql.fixture.ts';
import { postgresqlUnderTest } from '../postgresql/postgresql.fixture.ts';
import { redisUnderTest } from '../redis/redis.fixture.ts';

describeDriver('postgresql', postgresqlUnderTest);
describeDriver('mariadb', mysqlUnderTest);
describeDriver('redis', redisUnderTest);
describeDriver('influxdb', influxdbUnderTest);
