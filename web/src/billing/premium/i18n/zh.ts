import type { Strings } from './en.ts';

export const zh: Strings = {
  active: '你已拥有 Premium',
  inactive: '你尚未拥有 Premium',
  notForSale: '无法在此应用中购买 Premium。',
  perMonth: (price) => `每月 ${price}`,
  perYear: (price) => `每年 ${price}`,
  terms: '自动续订，可随时取消。',
  pastDue: '上次付款失败。重新订阅即可更换银行卡。',
  renewsOn: (date) => `将于 ${date} 续订`,
  endsOn: (date) => `将于 ${date} 到期`,
  subscribe: '订阅',
  resume: '恢复续订',
  cancel: '取消订阅',
  cancelQuestion: '要取消订阅吗？',
  cancelHint: 'Premium 在已付费期间继续有效，到期后不会删除任何内容。',
  stopRenewing: '停止续订',
  included: '包含的权益',
  insteadOf: (premium, standard) => `从 ${standard} 提高到 ${premium}`,
  raises: (standard, premium) => `Premium 可将上限从 ${standard} 提高到 ${premium}。`,
  limitReached: '已达上限',
  required: '此功能需要 Premium。',
  learnMore: '了解 Premium',
  features: {
    noAds: {
      name: '无广告',
      hint: '频道中不再显示赞助消息',
    },
    translation: {
      name: '自动翻译',
      hint: '边读边翻译整个聊天',
    },
    transcription: {
      name: '语音转文字',
      hint: '将语音消息和视频转为文字',
    },
  },
  limits: {
    max_bots: '机器人',
    max_pinned_dialogs: '置顶聊天',
    max_file_bytes: '文件大小',
    file_quota_bytes: '存储空间',
    max_folders: '文件夹',
    max_bio_chars: '个人简介字数',
    translated_chars_per_day: '每日翻译字数',
  },
};
