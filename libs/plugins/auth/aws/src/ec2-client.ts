// A dynamic import of the package itself would put all of its commands into the bundle.
export { DescribeInstancesCommand, EC2Client } from '@aws-sdk/client-ec2';
