import { runMariadb, runMysql } from '@coffer/testing/databases';
import { describeDriver } from './driver.contract.fixture.ts';
import { influxdbUnderTest } from '../influxdb/influxdb.fixture.ts';
import { mongodbUnderTest } from '../mongodb/mongodb.fixture.ts';
import { mssqlUnderTest } from '../mssql/mssql.fixture.ts';
import { mysqlUnderTest } from '../mysql/mysql.fixture.ts';
import { postgresqlUnderTest, startNewestPostgresql, startPostgresql } from '../postgresql/postgresql.fixture.ts';
import { redisUnderTest } from '../redis/redis.fixture.ts';

describeDriver('postgresql', postgresqlUnderTest(startPostgresql));
describeDriver('postgresql 18 without a superuser', postgresqlUnderTest(startNewestPostgresql));
describeDriver('mariadb', mysqlUnderTest(runMariadb));
describeDriver('mysql', mysqlUnderTest(runMysql));
describeDriver('redis', redisUnderTest);
describeDriver('influxdb', influxdbUnderTest);
describeDriver('mongodb', mongodbUnderTest);
describeDriver('a mock of SQL Server', mssqlUnderTest);
