import type { RightKind } from '@kith/sdk/types';
import type { Catalog } from './catalog.ts';
import type { fields as english } from './en.ts';
import texts from './zh.json';

const fields: typeof english = {
  name: '名称',
  title: '标题',
  description: '描述',
  text: '文字',
  content: '消息内容',
  details: '详情',
  reason: '原因',
  announcement: '公告',
  status: '状态',
  gender: '性别',
  email: '电子邮箱',
  country_code: '国家或地区',
  locations: '地点',
  language: '语言',
  time_zone: '时区',
  starts_at: '开始时间',
  ends_at: '结束时间',
  due_at: '截止日期',
  options: '选项',
  emoji: '表情',
  photo: '照片',
  attachments: '附件',
  filename: '文件名',
  url: '链接',
  targetUrl: 'URL',
  max_viewers: '观看人数',
  shipping_address: '收货地址',
};

const rights: Partial<Record<RightKind, string>> = {
  SEND: '在此发送消息',
  SEND_IMAGES: '在此发送照片',
  SEND_VIDEOS: '在此发送视频',
  SEND_VOICE: '在此发送语音消息',
  SEND_FILES: '在此发送文件',
  SEND_POLLS: '在此发起投票',
  SEND_LINKS: '在此发送链接',
  REACT: '在此回应消息或投票',
  COMMENT: '在此评论',
  INVITE: '邀请用户',
  PIN: '置顶消息',
  CHANGE_INFO: '更改名称、照片和公告',
  APPROVE: '批准加入申请',
  DELETE_MESSAGES: '删除其他成员的消息',
  RESTRICT: '限制成员',
  BAN: '移除成员',
  SEE_LOG: '查看管理日志',
  CHANGE_SETTINGS: '更改设置',
  MANAGE_ROLES: '管理角色',
  ORGANISE: '在此创建活动',
  ADD_TO_ALBUMS: '在此向相册添加内容',
  MENTION_ALL: '提及所有成员',
};

export default {
  texts,
  params: {
    field: (path) => fields[path.split('.').pop() as keyof typeof fields] ?? '各项信息',
    right: (right) => rights[right as RightKind] ?? '执行此操作',
  },
} satisfies Catalog;
