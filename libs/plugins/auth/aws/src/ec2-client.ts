// A dynamic import of the package itself would put all of its commands into the bundle, and block the event loop to load them.
export { DescribeInstancesCommand, EC2Client } from '@aws-sdk/client-ec2';
